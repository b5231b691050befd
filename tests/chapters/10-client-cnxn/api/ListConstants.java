import java.util.List;
import org.apache.zookeeper.*;
import org.apache.zookeeper.data.*;

/** Prints each constant of the Java client, with the JSON of the value that means the same in Zoowalk. */
public class ListConstants {
  public static void main(String[] args) throws Exception {
    for (Class<?> group : List.of(CreateMode.class, ZooDefs.Perms.class, ZooDefs.Ids.class, KeeperException.Code.class,
        Watcher.Event.EventType.class, Watcher.Event.KeeperState.class, Watcher.WatcherType.class, AddWatchMode.class)) {
      String name = group.getCanonicalName().replaceFirst("org.apache.zookeeper.(Watcher\\.)?(Event\\.)?", "");
      for (var field : group.getFields()) System.out.println(name + "." + field.getName() + " " + json(field.get(null)));
    }
  }

  static Object json(Object value) {
    if (value instanceof CreateMode mode) return mode.toFlag();
    if (value instanceof KeeperException.Code code) return code.intValue();
    if (value instanceof AddWatchMode mode) return mode.getMode() == ZooDefs.AddWatchModes.persistentRecursive;
    if (value instanceof Watcher.WatcherType type) return json(Character.toLowerCase(type.name().charAt(0)) + type.name().substring(1));
    if (value instanceof Id id) return "{\"scheme\":" + json(id.getScheme()) + ",\"id\":" + json(id.getId()) + "}";
    if (value instanceof ACL acl) return "{\"perms\":" + acl.getPerms() + ",\"id\":" + json(acl.getId()) + "}";
    if (value instanceof List<?> list) return list.stream().map(ListConstants::json).toList();
    return value instanceof Integer ? value : "\"" + value + "\"";
  }
}
