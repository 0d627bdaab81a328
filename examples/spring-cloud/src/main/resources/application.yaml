quorate.url: http://localhost:8080
spring:
  application.name: shop
  cloud.zookeeper.connect-string: localhost:2181
---
spring:
  config:
    activate.on-profile: "!zookeeper"
    import: quorate:/config/shop
  cloud.zookeeper.config.enabled: false
---
# The alternative without Quorate's starter, which reads only one-value znodes.
spring:
  config:
    activate.on-profile: zookeeper
    import: "zookeeper:"
