"""What a deployment runs: versions, images and the data format."""
