#!/bin/sh
# In 0.4.0 this directory was a link, which dpkg would follow.
set -e
[ ! -L /usr/share/doc/keelson ] || rm /usr/share/doc/keelson
