"""./release says what is wrong before it builds."""
import pytest
from base_system import run


@pytest.fixture
def refusal(releaser, tmp_path):
    def said(*words):
        done = releaser.release("--into", tmp_path, *words)
        assert done.returncode != 0 and "--- " not in done.stdout
        return done.stderr
    return said


def test_the_tag_must_be_there_and_name_the_version(releaser, refusal):
    assert "there is no tag v9.9.9" in refusal("v9.9.9", "--key", releaser.key)
    run("git", "-C", releaser.clone, "tag", "v9.9.8")
    assert f"the tag must be {releaser.tag}" in refusal("v9.9.8", "--key", releaser.key)


def test_the_key_must_be_one_and_that_of_the_earlier_releases(releaser, refusal, tmp_path):
    assert "--key KEY" in refusal(releaser.tag, "--key")
    assert "does not name one secret key" in refusal(releaser.tag, "--key", "nobody")
    other = releaser.new_key("Another of the tests")
    assert "does not name one secret key" in refusal(releaser.tag, "--key", "of the tests")
    (tmp_path / "matriarch.asc").write_text(releaser.gpg("--armor", "--export", releaser.key))
    assert "signed by another key" in refusal(releaser.tag, "--key", other)


def test_a_subkey_that_users_do_not_have_signs_nothing(releaser, refusal, tmp_path):
    key = releaser.new_key("Somebody with subkeys")
    (tmp_path / "matriarch.asc").write_text(releaser.gpg("--armor", "--export", key))
    releaser.gpg("--passphrase", "", "--quick-add-key", key, "rsa2048", "sign")
    assert "signs with a subkey that" in refusal(releaser.tag, "--key", key)


def test_earlier_packages_are_not_dropped_with_their_index(releaser, refusal, tmp_path):
    (tmp_path / "matriarch.asc").write_text(releaser.gpg("--armor", "--export", releaser.key))
    (tmp_path / "0.0.1").mkdir()
    assert "InRelease does not match the signed release" in refusal(releaser.tag, "--key", releaser.key)


def test_a_directory_with_other_files_is_left_alone(releaser, refusal, tmp_path):
    (tmp_path / "manual").mkdir()
    assert "has other files" in refusal(releaser.tag, "--key", releaser.key)


def test_no_version_comes_after_a_higher_one(releaser, refusal, tmp_path):
    (tmp_path / "10.0.0").mkdir()
    assert "has 10.0.0 already" in refusal(releaser.tag, "--key", releaser.key)


@pytest.mark.parametrize("file", ["apt/pool/old_1_amd64.deb", "apt/dists/stable/main/binary-amd64/Packages", "apt/dists/stable/InRelease", "rpm/planted.rpm"])
def test_what_somebody_has_changed_on_the_web_server_is_not_signed(releaser, refusal, tmp_path, tmp_path_factory, file):
    tree = tmp_path_factory.mktemp("old")
    (tree / "DEBIAN").mkdir()
    (tree / "DEBIAN/control").write_text("Package: old\nVersion: 1\nArchitecture: amd64\nMaintainer: none\nDescription: stable\n")
    run("dpkg-deb", "--build", tree, tree.parent / "old_1_amd64.deb")
    releaser.publish_by_hand(tree.parent / "old_1_amd64.deb", tmp_path)
    (tmp_path / "rpm").mkdir()
    (tmp_path / file).touch()
    (tmp_path / file).write_bytes((tmp_path / file).read_bytes().replace(b"SHA256:", b"SHA257:") + b"\n")
    assert f"{file} does not match the signed release" in refusal(releaser.tag, "--key", releaser.key)
