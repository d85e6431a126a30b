"""The generator, model and cluster of the labs `combinations` and `soak`. See README.md."""
