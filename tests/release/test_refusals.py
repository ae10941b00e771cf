"""./release says what is wrong before it builds."""
from base_system import run


def refusal(releaser, *words):
    done = releaser.release(*words)
    assert done.returncode != 0 and "--- packages" not in done.stdout
    return done.stderr


def test_the_tag_must_be_there_and_name_the_version(releaser):
    assert "there is no tag v9.9.9" in refusal(releaser, "v9.9.9", "--key", releaser.key)
    run("git", "-C", releaser.clone, "tag", "v9.9.8")
    assert f"the tag must be {releaser.tag}" in refusal(releaser, "v9.9.8", "--key", releaser.key)


def test_the_key_must_be_one_and_that_of_the_earlier_releases(releaser, tmp_path):
    assert "--key KEY" in refusal(releaser, releaser.tag, "--key")
    assert "does not name one secret key" in refusal(releaser, releaser.tag, "--key", "nobody")
    other = releaser.new_key("Another of the tests")
    assert "does not name one secret key" in refusal(releaser, releaser.tag, "--key", "of the tests")
    (tmp_path / "matriarch.asc").write_text(releaser.gpg("--armor", "--export", releaser.key))
    assert "signed by another key" in refusal(releaser, releaser.tag, "--key", other, "--into", tmp_path)


def test_a_directory_with_other_files_is_left_alone(releaser, tmp_path):
    (tmp_path / "manual").mkdir()
    assert "has other files" in refusal(releaser, releaser.tag, "--key", releaser.key, "--into", tmp_path)
