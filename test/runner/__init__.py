"""Runs the tests of test/manifest. test/README.md describes the manifest and the options."""
