/* secret: the owners, groups and modes of key files. */
#include "os/secret.h"

#include <unistd.h>

#include "check.h"

#define STRANGER 1999999999
#define FILE_OF(uid, gid, mode) (&(struct stat){ .st_uid = uid, .st_gid = gid, .st_mode = S_IFREG | mode })

static char why[SECRET_WHY_MAX];

TEST(our_group_may_have_access)
{
	CHECK(secret_is_trusted(FILE_OF(0, getegid(), 0440), why));
	CHECK(secret_is_trusted(FILE_OF(geteuid(), getegid(), 0660), why));
	CHECK(secret_is_trusted(FILE_OF(geteuid(), STRANGER, 0600), why));
}

TEST(others_may_not)
{
	CHECK(!secret_is_trusted(FILE_OF(0, getegid(), 0444), why) && strstr(why, "others may read") != NULL);
	CHECK(!secret_is_trusted(FILE_OF(geteuid(), getegid(), 0602), why));
	CHECK(!secret_is_private(FILE_OF(geteuid(), STRANGER, 0640), why) && strstr(why, "group 1999999999") != NULL);
}

TEST(another_users_file_is_private_but_not_trusted)
{
	CHECK(secret_is_private(FILE_OF(STRANGER, getegid(), 0640), why));
	CHECK(!secret_is_trusted(FILE_OF(STRANGER, getegid(), 0640), why) && strstr(why, "uid 1999999999") != NULL);
}

CHECK_MAIN(X(our_group_may_have_access) X(others_may_not) X(another_users_file_is_private_but_not_trusted))
