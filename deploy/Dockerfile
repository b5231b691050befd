# A container image with the server and its tools. Build and run it from the project root:
#
#     docker build --file deploy/Dockerfile --tag zoowalk .
#     docker run --publish 127.0.0.1:2181:2181 --volume zoowalk-data:/data zoowalk
#
# Without 127.0.0.1, Docker publishes the port on every interface, and bypasses firewalls such as ufw.
# With your own configuration, which has dataDir=/data:
#
#     docker run --publish 127.0.0.1:2181:2181 --volume zoowalk-data:/data --volume ./conf:/conf zoowalk server /conf/zoo.cfg

FROM node:26-slim AS build
WORKDIR /source
COPY . .
RUN npm ci && npm pack

FROM node:26-slim
COPY --from=build /source/zoowalk-*.tgz /tmp/
RUN npm install --global /tmp/zoowalk-*.tgz && rm /tmp/zoowalk-*.tgz \
    && mkdir -m 700 /data && chown node:node /data
# The server needs no privileges on the host or in the container.
USER node
VOLUME /data
# The client, quorum and election ports.
EXPOSE 2181 2888 3888
# The server runs as PID 1, so it receives the stop signal.
ENTRYPOINT ["zoowalk"]
# A published port leads to the container's own address, and without a zoo.cfg the server would use only loopback.
CMD ["server", "-DdataDir=/data", "-DclientPort=2181", "-DclientPortAddress=0.0.0.0"]
