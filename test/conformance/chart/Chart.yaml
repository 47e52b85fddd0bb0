apiVersion: v2
name: harbour
description: Has the traits of popular charts that matter to simulated nodes.
version: 1.0.0
