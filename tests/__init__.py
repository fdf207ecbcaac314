"""Tests that need no lab, and the support package of all three test trees."""
