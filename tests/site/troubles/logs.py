from troubles import trouble

LOGS = "/var/log/postgresql/main"


@trouble("log_lines_dropped")
def writer_of_the_log_is_killed(scene):
    assert "ready to accept read-only connections" in scene.standby.type(f"cat {LOGS}/*")
    scene.standby.type("pkill -KILL -u postgres -f 'matriarch-guardian --[c]opy-log'")
    found = yield
    scene.follow(found["log_lines_dropped"])
