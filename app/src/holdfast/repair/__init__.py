"""Node maintenance: `holdfast bootstrap`, `repair`, `members` and `parked`."""
