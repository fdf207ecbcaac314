"""Plans and results of drills."""
