"""`holdfast compare`: finds, classifies and heals differences between the nodes of one region."""
