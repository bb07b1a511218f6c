# Builds the site with `make site`, and publishes it on GitHub Pages. See docs/site.md.
name: site

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions: {}

# One run at a time, so that an older site never replaces a newer one.
concurrency:
  group: site

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The Emscripten that Pyodide names, for the notebooks.
      - run: make emsdk
      # It installs the system packages that it lacks, the compiler for the pages' core, and Pyodide.
      - run: make site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/book

  # Only this job may publish, and it runs no code of the repository.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@v5
        id: pages
