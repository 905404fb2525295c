/** OTLP resources that collide, and the guide's command that keeps them apart. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { configure } from '../chaos/configuration.ts';
import { exchange } from '../json-request.ts';
import { exportOfPods } from '../prometheus/pod-resources.ts';
import { appMain } from '../system.ts';
import { sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000, interval: 200 };
const GUIDE = readFileSync(new URL('../../../../docs/guides/opentelemetry.md', import.meta.url), 'utf8');
const [ASSIGNMENT = ''] = /promoteResourceAttributes=\[[^\]]*\]/.exec(GUIDE) ?? [];

test("pods collide until the guide's command promotes their attributes", async () => {
  const { broker, configSync, url } = await sharedSystem();
  const send = async (metric: string) =>
    (await exchange(`${broker}/v1/metrics`, 'POST', exportOfPods(metric))).body;
  expect(await send('pod.memory')).toEqual({
    partialSuccess: {
      rejectedDataPoints: '0',
      errorMessage: expect.stringMatching(/"k8s.pod.name", "k8s.pod.uid" .* promoteResourceAttributes/),
    },
  });
  expect(await (await fetch(`${broker}/metrics`)).text()).toMatch(/"resource_collision".*"pod_memory"/);

  const command = ['config', 'set', 'brokers/settings', ASSIGNMENT, `--config-sync=${configSync}`];
  await promisify(execFile)(process.execPath, [appMain('cli'), ...command]);
  onTestFinished(() => configure({ http: configSync }, 'brokers/settings'));
  await expect.poll(() => send('pod.memory'), WAIT).toEqual({});
  await send('pod.cpu');

  const labels = { __name__: 'pod_cpu', job: 'kubelet', service_name: 'kubelet', cloud_region: 'own' };
  const result = [1, 2, 3].map((pod) => ({
    metric: { ...labels, k8s_namespace_name: 'shop', k8s_pod_name: `web-${pod}` },
    value: [expect.any(Number), String(pod)],
  }));
  const { body } = await exchange(`${url}prometheus/api/v1/query?query=sort(pod_cpu)`);
  expect(body['data']).toEqual({ resultType: 'vector', result });
});
