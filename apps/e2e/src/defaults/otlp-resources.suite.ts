/** OTLP resources stay apart by default, and the guide's command promotes further attributes. */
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

async function sendAndQuery(body: object, query: string): Promise<unknown> {
  const { broker, url } = await sharedSystem();
  expect((await exchange(`${broker}/v1/metrics`, 'POST', body)).body).toEqual({});
  return (await exchange(`${url}prometheus/api/v1/query?query=${encodeURIComponent(query)}`)).body['data'];
}

test('pods that differ only in resource attributes have their own series', async () => {
  const labels = { __name__: 'pod_cpu', job: 'kubelet', cloud_region: 'own', exported_cloud_region: 'eu' };
  const result = [1, 2, 3].map((pod) => ({
    metric: { ...labels, k8s_namespace_name: 'shop', k8s_pod_name: `web-${pod}` },
    value: [expect.any(Number), String(pod)],
  }));
  const data = await sendAndQuery(exportOfPods('pod.cpu'), 'sort(pod_cpu)');
  expect(data).toEqual({ resultType: 'vector', result });
});

test("the guide's command promotes the attributes of resources with an instance id", async () => {
  const { configSync } = await sharedSystem();
  const command = ['config', 'set', 'brokers/settings', ASSIGNMENT, `--config-sync=${configSync}`];
  await promisify(execFile)(process.execPath, [appMain('cli'), ...command]);
  onTestFinished(() => configure({ http: configSync }, 'brokers/settings'));
  const query = 'pod_memory{instance="pod-2",k8s_pod_name="web-2"}';
  await expect
    .poll(() => sendAndQuery(exportOfPods('pod.memory', Date.now(), true), query), WAIT)
    .toMatchObject({ result: [{ value: [expect.any(Number), '2'] }] });
});
