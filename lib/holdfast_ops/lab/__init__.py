"""The lab's inventory, which bin/lab writes and the inventory plugin holdfast_lab loads."""
