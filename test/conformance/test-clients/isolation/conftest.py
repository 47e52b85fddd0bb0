"""Imports the libraries before any cluster runs, and names the developer's kubeconfig again."""

import os

import kopf  # noqa: F401
from kubernetes import config

config.load_kube_config()
os.environ["KUBECONFIG"] = os.path.expanduser("~/.kube/config")
