"""The secrets that all members have alike."""
from troubles import NOT_AT_A_SITE, trouble

NOT_AT_A_SITE["placeholder_secret"] = "`create` makes its own secrets: tests/cluster/security/test_placeholders.py"
NOT_AT_A_SITE["values_not_applied"] = "only Pods have values: tests/kubernetes/test_values.py"
NOT_AT_A_SITE["renewal_unfinished"] = "the other troubles keep the first authority: test_rotate_secrets.py"


@trouble("api_logins_differ")
def another_password_for_the_api(scene):
    def another(settings):
        settings["restapi"]["authentication"]["password"] = "another"
    with scene.file_changed(scene.standby, another):
        yield
