FROM node:22-bookworm
# For npm run trace, which runs Apache ZooKeeper under a debugger.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends openjdk-17-jdk-headless maven \
    && rm -rf /var/lib/apt/lists/*
