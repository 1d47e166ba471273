"""Keep a released import path working. The code is in `backup.backup_file`."""

from bevel_tui.backup.backup_file import Backup

__all__ = ["Backup"]
