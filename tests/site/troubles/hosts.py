"""What only doctor looks for."""
import contextlib

from troubles import DATA, NOT_AT_A_SITE, trouble

NOT_AT_A_SITE.update(dict.fromkeys(("memory_overcommit", "no_watchdog"), "named in test_checks.py, but the kernel is not the site's to mend"))


@trouble("fsync_slow", command="doctor")
def slow_disk(scene):
    with scene.calls_delayed(scene.standby, "agent", "fsync,fdatasync", "3100ms"):  # a quarter of the ttl is 3 s
        yield


@trouble("clocks_differ", command="doctor")
def clock_ahead(scene):
    library = scene.standby.type("echo -n /usr/lib/*/faketime/libfaketimeMT.so.1")
    with scene.service_changed(scene.standby, f"Environment=LD_PRELOAD={library} FAKETIME=+5 FAKETIME_DONT_FAKE_MONOTONIC=1"):
        yield


@trouble("one_failure_domain", command="doctor")
def one_zone(scene):
    with contextlib.ExitStack() as files:
        for host in scene.hosts:
            files.enter_context(scene.file_changed(host, lambda settings: settings.update(tags={"zone": "cellar"})))
        yield


@trouble("leftover_data", command="doctor")
def unfinished_copy(scene):
    scene.standby.type(f"cp -a {DATA}/global {DATA}.clone")
    yield
    scene.standby.type(f"rm -r {DATA}.clone")


@trouble("cannot_start", command="doctor")
def open_data_directory(scene):
    scene.standby.type(f"chmod 755 {DATA}")
    yield
    scene.standby.type(f"chmod 700 {DATA}")


@trouble("port_closed", "api_unguarded", "hba_open", "parameter_ignored", command="doctor")
def careless_file(scene):
    def careless(settings):
        del settings["restapi"]["authentication"]
        settings["postgresql"]["connect_address"] = settings["postgresql"]["connect_address"].replace(":5432", ":5433")
        settings["postgresql"]["pg_hba"] = ["local all all peer", "host all all all trust"]
        settings["postgresql"]["parameters"]["wrok_mem"] = "8MB"
    with scene.file_changed(scene.standby, careless):
        yield


@trouble("certificate_renewal", command="doctor")
def certificate_of_the_server_is_gone(scene):
    def own_copy(settings):
        settings["postgresql"]["parameters"]["ssl_cert_file"] = "/etc/matriarch/main/server.crt"
    with scene.file_changed(scene.standby, own_copy):
        yield


@trouble("no_backup", command="doctor")
def archive_command_that_keeps_nothing(scene):
    def placeholder(settings):
        settings["postgresql"]["parameters"]["archive_command"] = "/bin/true"
    with scene.file_changed(scene.primary, placeholder):
        yield
