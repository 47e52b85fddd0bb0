# /etc/keelson/config.yaml: the settings of `keelson server`. The keys are the names of its flags.
# All masters can have the same file. See docs/reference/without-setup.md.
data-dir: /var/lib/keelson

# The addresses or names of all masters, in the same order on each. For a sole master, write `init: true` instead.
# join: [10.0.0.1, 10.0.0.2, 10.0.0.3]

# The output of `keelson token generate`. It gives full control of the cluster, and admits masters for 24 hours.
token-file: /etc/keelson/token

# Further names and addresses by which clients reach the API.
# tls-san: [api.example.com]

# On machines with IPv4 and IPv6 addresses, serve both.
dual-stack: true
