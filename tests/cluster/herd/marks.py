"""Marks for pytest."""
import os

import pytest

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="network namespaces and mounts need root")
