"""Announce the changes that deploying the previous preset would not undo. Announcements never need consent."""
