"""Long runs take their seeds from the commit."""

import subprocess

from app.tests.simulation import seeds


def test_only_long_runs_get_new_seeds_with_each_commit(tmp_path, monkeypatch):
    monkeypatch.setattr(seeds, "ROOT", tmp_path)
    monkeypatch.delenv("SIMULATION_FIRST_SEED", raising=False)
    git = ["git", "-C", tmp_path, "-c", "user.name=test", "-c", "user.email=test@example.net"]
    subprocess.run([*git, "init", "-q"], check=True)
    firsts = set()
    for _commit in range(2):
        subprocess.run([*git, "commit", "-q", "--allow-empty", "-m", "test"], check=True)
        firsts |= {seeds.first_seed(long=True), seeds.first_seed(long=True)}
    assert len(firsts) == 2
    assert seeds.first_seed(long=False) == 0
    monkeypatch.setenv("SIMULATION_FIRST_SEED", "7")
    assert seeds.first_seed(long=True) == 7
