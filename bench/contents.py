"""What a usual cluster has, for the benchmarks that compare it with one of ten times as much."""
USUAL = {"tables": 100, "roles": 10, "databases": 2, "slots": 3, "backups": 7, "events": 300, "configurations": 5}
TENFOLD = 10
# The same for both sizes.
ROOM = {"wal_level": "logical", "max_replication_slots": TENFOLD * USUAL["slots"] + 10, "max_wal_senders": TENFOLD * USUAL["databases"] + 20,
        "max_worker_processes": 50, "max_logical_replication_workers": 30}


def counts_of(factor: int) -> dict[str, int]:
    return {name: factor * count for name, count in USUAL.items()}


def statements(counts: dict[str, int]) -> list[str]:
    """Those that make the tables, roles and databases."""
    return [*(f"CREATE TABLE table_{number} (id serial PRIMARY KEY, note text); INSERT INTO table_{number} (note) VALUES ('one')" for number in range(counts["tables"])),
            *(f"CREATE ROLE role_{number} LOGIN" for number in range(counts["roles"])),
            *(f"CREATE DATABASE database_{number} STRATEGY file_copy" for number in range(counts["databases"] - 1))]


def slots(counts: dict[str, int]) -> dict[str, dict[str, str]]:
    """For the key `slots` of the shared configuration."""
    return {f"slot_{number}": {"type": "logical", "database": "postgres", "plugin": "test_decoding"} for number in range(counts["slots"])}


def type_of_backup(number: int) -> str:
    """A full one each week."""
    return "diff" if number % 7 else "full"
