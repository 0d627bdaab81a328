package shop;

import java.net.URI;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Example of live configuration and service discovery with Quorate. */
@SpringBootApplication
@EnableConfigurationProperties({Shop.Settings.class, Shop.Pool.class})
@RestController
public class Shop {
  private final Settings settings;
  private final Pool pool;
  private final DiscoveryClient services;

  Shop(Settings settings, Pool pool, DiscoveryClient services) {
    this.settings = settings;
    this.pool = pool;
    this.services = services;
  }

  /** Bound to the znodes below {@code /config/shop/shop}, and rebound when one changes. */
  @ConfigurationProperties("shop")
  public static class Settings {
    private volatile String greeting = "";

    public String getGreeting() {
      return greeting;
    }

    public void setGreeting(String greeting) {
      this.greeting = greeting;
    }
  }

  /** Bound to {@code pool} in {@code /config/shop/application.yml}. */
  @ConfigurationProperties("pool")
  public static class Pool {
    private volatile int size = 1;

    public int getSize() {
      return size;
    }

    public void setSize(int size) {
      this.size = size;
    }
  }

  @GetMapping("/pool")
  Pool pool() {
    return pool;
  }

  @GetMapping("/greeting")
  String greeting() {
    return settings.getGreeting();
  }

  @GetMapping("/instances")
  List<URI> instances(@RequestParam(defaultValue = "shop") String service) {
    return services.getInstances(service).stream().map(ServiceInstance::getUri).toList();
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }
}
