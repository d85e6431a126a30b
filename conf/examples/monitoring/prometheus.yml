# Prometheus configuration for a witan cluster. Replace the host names, and put the token and the CA next to this file.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - witan-alerts.yml

scrape_configs:
  - job_name: witan
    scheme: https
    authorization: &token
      type: Bearer  # Prometheus 2.42 has no default for it in service discovery
      credentials_file: witan-token
    tls_config: &tls
      ca_file: witan-ca.pem
    # Each scheduler is scraped directly, so that the alerts work whichever of them fail.
    static_configs:
      - targets: [scheduler1:8080, scheduler2:8080, scheduler3:8080]
        labels:
          role: scheduler
    # Workers are scraped through the host in this URL. Use the load balancer, if there is one.
    http_sd_configs:
      - url: https://scheduler1:8080/v1/prometheus/targets?role=worker
        refresh_interval: 15s
        authorization: *token
        tls_config: *tls
