# For a PostgreSQL for which no packaged module fits: make PG_CONFIG=/path/to/pg_config install
MODULE_big = matriarch_commits
OBJS = matriarch_commits.o buffer_list.o doubt.o pool_guard.o
PGFILEDESC = "matriarch_commits - holds back what synchronous standbys have not confirmed"

# A changed struct or hook of the server must stop the build, also with a compiler that would only warn.
PG_CFLAGS = -Werror=incompatible-pointer-types -Werror=implicit-function-declaration

PG_CONFIG ?= pg_config
PGXS := $(shell $(PG_CONFIG) --pgxs)
include $(PGXS)
