FROM maven:3.10-eclipse-temurin-25 AS java

FROM node:26-bookworm
# For npm run trace, which runs Apache ZooKeeper under a debugger.
COPY --from=java /opt/java/openjdk /opt/java/openjdk
COPY --from=java /usr/share/maven /usr/share/maven
ENV JAVA_HOME=/opt/java/openjdk
RUN ln -s $JAVA_HOME/bin/* /usr/share/maven/bin/mvn /usr/local/bin/
