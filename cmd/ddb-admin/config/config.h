/* config: `ddb config`, which shows and changes the settings.  See ddb-config(1). */
#ifndef ADMIN_CONFIG_CONFIG_H
#define ADMIN_CONFIG_CONFIG_H

int config_run(int argc, char **argv);

#endif
