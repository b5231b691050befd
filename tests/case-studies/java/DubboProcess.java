import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.TreeMap;
import org.apache.dubbo.config.*;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;
import org.apache.dubbo.rpc.RpcException;
import shop.Payout;

/** A provider (`REGISTRY NAME PORT`) or a consumer (`REGISTRY`). It uses Dubbo's defaults, unless a comment says why not. */
public class DubboProcess {
  public static void main(String[] args) throws Exception {
    boolean isProvider = args.length > 1;
    var application = new ApplicationConfig(isProvider ? "payout" : "shop");
    // The operators' console would listen on all interfaces.
    application.setQosEnable(false);
    var dubbo = DubboBootstrap.getInstance().application(application).registry(new RegistryConfig(args[0]));
    if (isProvider) provide(dubbo, args[1], Integer.parseInt(args[2]));
    else consume(dubbo);
  }

  static void provide(DubboBootstrap dubbo, String name, int port) throws Exception {
    var service = new ServiceConfig<Payout>();
    service.setInterface(Payout.class);
    service.setRef(account -> name);
    // By default, a provider's share of the calls depends on its uptime.
    service.setWarmup(0);
    dubbo.protocol(new ProtocolConfig("dubbo", port)).service(service).start();
    System.out.println("> ready");
    // Stdin ends when the parent process does.
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }

  /** Each line of stdin is a number of calls to make. The reply counts them by outcome. */
  static void consume(DubboBootstrap dubbo) throws Exception {
    var reference = new ReferenceConfig<Payout>();
    reference.setInterface(Payout.class);
    // The defaults, a random choice and a timeout of one second, would make each run different.
    reference.setLoadbalance("roundrobin");
    reference.setTimeout(60_000);
    dubbo.reference(reference).start();
    Payout payout = reference.get();
    System.out.println("> ready");
    var in = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = in.readLine()) != null; ) {
      var outcomes = new TreeMap<String, Integer>();
      for (int left = Integer.parseInt(line); left > 0; left--) outcomes.merge(call(payout), 1, Integer::sum);
      System.out.println("> " + String.join(", ",
          outcomes.entrySet().stream().map(entry -> entry.getValue() + " " + entry.getKey()).toList()));
    }
    Runtime.getRuntime().halt(0);
  }

  static String call(Payout payout) {
    try {
      return "answered by " + payout.pay("alice");
    } catch (RpcException e) {
      System.err.println(e);
      return e.isForbidden() ? "forbidden" : "failed";
    }
  }
}
