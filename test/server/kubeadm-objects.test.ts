import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withPodSubnet } from '../../server/kubeadm/objects.ts';

test("the Pod network is written into kubeadm's configuration, which otherwise stays as it is", () => {
  const start = '# edited\nnetworking:\n  dnsDomain: example.test\n';
  const wanted = `${start}  podSubnet: 10.244.0.0/15\n`;
  for (const text of [start, `${start}  podSubnet: 10.244.0.0/16\n`, wanted])
    assert.equal(withPodSubnet(text, '10.244.0.0/15'), wanted);
  for (const text of ['', '{', 'text', 'networking: 3']) assert.equal(withPodSubnet(text, '10.244.0.0/15'), text);
});
