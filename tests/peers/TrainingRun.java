import java.io.File;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.jar.JarFile;
import javax.net.ssl.SSLContext;
import org.apache.zookeeper.ZooKeeperMain;
import org.apache.zookeeper.metrics.impl.DefaultMetricsProvider;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ServerMetrics;
import org.apache.zookeeper.server.ZooKeeperServer;

/**
 * Loads the classes that belong in the archive of java.node.ts: all of ZooKeeper's and Curator's, and those of the JDK and
 * Netty that a server and a client use. It is run from source, like the tests' Curator programs, so the compiler's classes are
 * included too.
 */
public class TrainingRun {
  public static void main(String[] args) throws Exception {
    for (var jar : System.getProperty("java.class.path").split(File.pathSeparator)) {
      if (new File(jar).getName().matches("(zookeeper|curator|netty-handler)-.*")) loadClasses(jar);
    }
    SSLContext.getDefault().createSSLEngine();
    ServerMetrics.metricsProviderInitialized(new DefaultMetricsProvider());
    System.setProperty("zookeeper.serverCnxnFactory", "org.apache.zookeeper.server.NettyServerCnxnFactory");
    ServerCnxnFactory.createFactory(new InetSocketAddress("127.0.0.1", 0), 10).start();
    System.clearProperty("zookeeper.serverCnxnFactory");
    var factory = ServerCnxnFactory.createFactory(new InetSocketAddress("127.0.0.1", 0), 10);
    factory.startup(new ZooKeeperServer(new File("data"), new File("data"), 2000));
    // The shell exits the JVM after its command.
    ZooKeeperMain.main(new String[] {"-server", "127.0.0.1:" + factory.getLocalPort(), "create", "/node"});
  }

  private static void loadClasses(String jar) throws Exception {
    for (var entry : Collections.list(new JarFile(jar).entries())) {
      // Curator uses little of its shaded copy of Guava.
      if (!entry.getName().endsWith(".class") || entry.getName().contains("/shaded/")) continue;
      try {
        Class.forName(entry.getName().replace(".class", "").replace('/', '.'), false, ClassLoader.getSystemClassLoader());
      } catch (LinkageError e) {
        // It needs an optional dependency that is not installed.
      }
    }
  }
}
