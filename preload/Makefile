# For a PostgreSQL that the packaged libraries do not fit: make PG_CONFIG=/path/to/pg_config install
MODULES = matriarch_commits
PGFILEDESC = "matriarch_commits - holds back what synchronous standbys have not confirmed"

PG_CONFIG ?= pg_config
PGXS := $(shell $(PG_CONFIG) --pgxs)
include $(PGXS)
