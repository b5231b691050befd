import java.util.ArrayList;
import javax.management.ObjectName;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * Prints the ZooKeeper MBeans of the server whose JMX port on 127.0.0.1 is the argument. Each line has one MBean's key
 * properties, attributes and operations, separated by spaces. Operations end in "()".
 */
public class ListMBeans {
  public static void main(String[] args) throws Exception {
    var url = new JMXServiceURL("service:jmx:rmi:///jndi/rmi://127.0.0.1:" + args[0] + "/jmxrmi");
    try (var connector = JMXConnectorFactory.connect(url)) {
      var server = connector.getMBeanServerConnection();
      for (var name : server.queryNames(new ObjectName("org.apache.ZooKeeperService:*"), null)) {
        var info = server.getMBeanInfo(name);
        var members = new ArrayList<String>();
        for (var attribute : info.getAttributes()) members.add(attribute.getName());
        for (var operation : info.getOperations()) members.add(operation.getName() + "()");
        System.out.println(name.getCanonicalKeyPropertyListString() + " " + String.join(" ", members));
      }
    }
  }
}
