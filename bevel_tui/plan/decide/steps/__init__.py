"""The rules of `decide` that say what each step of a deployment does, and whether the clusters would accept that."""
