# Publishes the site on GitHub Pages. "Publishing" in site/README.md describes the setup.
name: pages

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions: {}

# Let a running deployment finish.
concurrency:
  group: pages
  cancel-in-progress: false

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: pages
        uses: actions/configure-pages@v6
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
          cache-dependency-path: |
            package-lock.json
            site/package-lock.json
      # Maven, which the runner has, downloads the Java source that the site shows.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - run: npm ci
      - run: npm run site:build
        env:
          # Fail rather than publish a site without that source.
          ZOOWALK_REQUIRE_PEERS: '1'
          ZOOWALK_SITE_URL: ${{ steps.pages.outputs.origin }}
          ZOOWALK_SITE_BASE_URL: ${{ steps.pages.outputs.base_path }}
          ZOOWALK_REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: site/build
          # Without a repository URL, the site has source pages such as .devcontainer.
          include-hidden-files: true

  deploy:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
