from troubles import DATA, trouble


@trouble("history_not_kept")
def history_belongs_to_root(scene):
    scene.standby.type(f"chown -R root {DATA}.history && matriarch reload main {scene.standby.name} --force")
    found = yield
    scene.standby.type(f"chown -R postgres {DATA}.history")
    assert f"{DATA}.history" in found["history_not_kept"]["text"]
