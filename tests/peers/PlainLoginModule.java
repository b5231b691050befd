package org.apache.kafka.common.security.plain;

/** Stands in for Kafka's class, which Apache's server loads if its JAAS file names it. */
public class PlainLoginModule extends org.apache.zookeeper.server.auth.DigestLoginModule {}
