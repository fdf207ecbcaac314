"""Backup repositories, their servers, and hosts that upload to them."""
