"""An inventory's files: creating, recognizing and archiving them."""
