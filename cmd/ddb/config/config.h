/* config: `ddb config`, which shows and changes the settings.  See ddb-config(1). */
#ifndef DDB_CONFIG_CONFIG_H
#define DDB_CONFIG_CONFIG_H

int config_run(int argc, char **argv);

#endif
