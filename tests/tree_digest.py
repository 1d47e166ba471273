"""Prints a digest of the checkout's files, including uncommitted ones, so that work on unchanged files can be skipped.

python3 -m tests.tree_digest [PATH...]
"""

from __future__ import annotations

import hashlib
import os
import subprocess
import sys
from pathlib import Path


def digest_tree(root: Path, *paths: str) -> str:
    """Digest the names, modes and contents of the files that git does not ignore, below `paths` or everywhere.

    Raises CalledProcessError outside a git repository.
    """
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *paths]
    names = subprocess.run(command, cwd=root, check=True, stdout=subprocess.PIPE).stdout.split(b"\0")
    digest = hashlib.sha256()
    for name in sorted(set(names)):
        file = root / os.fsdecode(name)
        if file.is_file():
            content = file.read_bytes()
            digest.update(b"%s\0%d %d\0%s" % (name, os.access(file, os.X_OK), len(content), content))
    return digest.hexdigest()[:16]


if __name__ == "__main__":
    print(digest_tree(Path(__file__).parents[1], *sys.argv[1:]))
