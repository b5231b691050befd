package org.apache.kafka.common.security.plain;

/** Stands in for Kafka's class, which Apache's server loads if its JAAS file names it. Debian has no Kafka package. */
public class PlainLoginModule extends org.apache.zookeeper.server.auth.DigestLoginModule {}
