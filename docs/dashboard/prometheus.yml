global:
  scrape_interval: 5s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: quorate
    honor_labels: true # or a target's label "team" would replace that of the teams' metrics
    metrics_path: /actuator/prometheus
    # With TLS:
    # scheme: https
    # tls_config: {ca_file: authority.crt}
    static_configs:
      - targets: ["quorate-1:8080", "quorate-2:8080", "quorate-3:8080"]
