"""A plugin that configures the client before Keelson's plugin is loaded."""

from kubernetes import client, config

config.load_kube_config()
client.ApiClient.set_default(client.ApiClient())
