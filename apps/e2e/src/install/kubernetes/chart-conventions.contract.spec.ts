/** The values that teams set on any chart, the use as a subchart, and the values of release 0.3.0. */
// @module-tag helm
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../../system.ts';
import { readBlocks, readExampleValues, readValues } from './manual-steps.ts';
import { CHART, findObject, RELEASE_0_3_0, type KubernetesObject } from './objects.ts';
import { listPods, NODE_ADDRESS, type Pod } from './pods.ts';
import { render } from './render.ts';

/** These values create every workload. */
const FULL = readExampleValues();
const ID_FIELD = /"(?:runAsUser|runAsGroup|fsGroup|csi.cert-manager.io\/fs-group)":"?([^,"}]+)/g;

const newFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-chart-'));
const listNames = (objects: readonly KubernetesObject[]): string[] =>
  objects.map(({ kind, metadata }) => `${kind}/${metadata.namespace}/${metadata.name}`).toSorted();

function listIds(objects: readonly KubernetesObject[]): string[] {
  return [...new Set(Array.from(JSON.stringify(objects).matchAll(ID_FIELD), ([, id = '']) => id))];
}

function findPod(objects: readonly KubernetesObject[], component: string): Pod | undefined {
  return listPods(objects).find(({ name }) => name.startsWith(`ringwatch-${component}`));
}

test.each([1_000_680_000, null])('the id %s reaches all pods and certificates', (id) => {
  const objects = render({ ...FULL, podSecurityContext: { runAsUser: id, runAsGroup: id, fsGroup: id } });
  expect(listIds(objects)).toEqual(id === null ? [] : [String(id)]);
  for (const { spec } of listPods(objects)) expect(spec.securityContext).toHaveProperty('runAsNonRoot', true);
});

test('the mode auto omits the ids only on OpenShift', () => {
  const values = {
    ...FULL,
    useGlobal: true,
    global: { compatibility: { openshift: { adaptSecurityContext: 'auto' } } },
  };
  expect(listIds(render(values))).toEqual(['1000']);
  expect(listIds(render(values, CHART, '--api-versions=security.openshift.io/v1'))).toEqual([]);
});

test("a component's values extend the shared ones, and agents inherit no scheduling", () => {
  const objects = render({
    podAnnotations: { a: 'shared', b: 'shared' },
    nodeSelector: { pool: 'a' },
    affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [] } },
    extraEnv: [{ name: 'A', value: '1' }],
    broker: {
      podAnnotations: { b: 'own' },
      extraEnv: [{ name: 'B', value: '2' }],
      securityContext: { readOnlyRootFilesystem: false },
      startupProbe: { failureThreshold: 900 },
    },
  });
  const container = {
    securityContext: { readOnlyRootFilesystem: false, allowPrivilegeEscalation: false },
    startupProbe: { failureThreshold: 900, httpGet: { path: '/livez' } },
  };
  expect(findPod(objects, 'broker')).toMatchObject({
    metadata: { annotations: { a: 'shared', b: 'own' } },
    env: { A: '1', B: '2' },
    spec: { nodeSelector: { pool: 'a' }, containers: [container] },
  });
  for (const kind of ['nodeAffinity', 'podAntiAffinity'])
    expect(findPod(objects, 'broker')).toHaveProperty(['spec', 'affinity', kind]);
  expect(findPod(objects, 'agent')).toHaveProperty('metadata.annotations', { a: 'shared', b: 'shared' });
  expect(findPod(objects, 'agent')).toHaveProperty('spec.nodeSelector', { 'kubernetes.io/os': 'linux' });
});

test("addresses can refer to the user's variables, which can still refer to the chart's", () => {
  const objects = render({
    consul: { url: 'http://$(HOST_IP):8500' },
    redis: { url: 'redis://$(REDIS)' },
    extraEnv: [
      { name: 'HOST_IP', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } },
      { name: 'REDIS', value: '$(HOST_IP):6379' },
      { name: 'COPY', value: '$(RINGWATCH_CONSUL_URL)' },
    ],
    backup: {
      enabled: true,
      env: { S3_PORT: '9000' },
      s3: { url: 's3://backups', endpoint: 'http://$(HOST_IP):$(S3_PORT)' },
    },
  });
  const consul = `http://${NODE_ADDRESS}:8500`;
  for (const component of ['broker', 'gateway', 'config-sync'])
    expect(findPod(objects, component)?.env).toMatchObject({ RINGWATCH_CONSUL_URL: consul, COPY: consul });
  expect(findPod(objects, 'broker')?.env['RINGWATCH_REDIS_URL']).toBe(`redis://${NODE_ADDRESS}:6379`);
  expect(findPod(objects, 'backup')?.env['RINGWATCH_S3_ENDPOINT']).toBe(`http://${NODE_ADDRESS}:9000`);
  for (const { spec } of listPods(objects)) {
    const names = spec.containers[0].env.map(({ name }) => name);
    expect(names).toEqual([...new Set(names)]);
  }
});

test('every object has the common labels and annotations', () => {
  const objects = render({ ...FULL, commonLabels: { team: '1' }, commonAnnotations: { owner: 'a' } });
  const labels = { team: '1', 'app.kubernetes.io/instance': 'ringwatch' };
  for (const { metadata } of objects) expect(metadata).toMatchObject({ labels, annotations: { owner: 'a' } });
  for (const { metadata } of listPods(objects)) expect(metadata).toMatchObject({ labels });
});

test('gateways drain, and the grace period still covers the shutdown', () => {
  for (const [gateway, seconds] of [[{}, 5] as const, [{ drainSeconds: 40 }, 40] as const])
    expect(findPod(render({ gateway }), 'gateway')?.spec).toMatchObject({
      terminationGracePeriodSeconds: 25 + seconds,
      containers: [{ lifecycle: { preStop: { sleep: { seconds } } } }],
    });
  const immediate = findPod(render({ gateway: { drainSeconds: 0 } }), 'gateway');
  expect(immediate).not.toHaveProperty('spec.containers.0.lifecycle');
});

test('an S3 role needs no Secret', () => {
  const objects = render(readValues('S3 with a role')[0]);
  expect(JSON.stringify(objects)).not.toMatch(/ringwatch-(backup-)?s3|ringwatch\/credentials/);
  for (const [component, source] of Object.entries({ broker: 'web-identity', backup: 'container' }))
    expect(findPod(objects, component)).toMatchObject({
      env: { RINGWATCH_S3_CREDENTIAL_SOURCE: source },
      spec: { serviceAccountName: `ringwatch-${component}` },
    });
  const { metadata } = findObject(objects, 'ServiceAccount', 'ringwatch-broker');
  expect(metadata).toHaveProperty(['annotations', 'eks.amazonaws.com/role-arn']);
  const bucket: unknown = JSON.parse(findPod(objects, 'bucket')?.env['BUCKET'] ?? '');
  expect(bucket).toHaveProperty('addressing', 'virtual-host');
  expect(bucket).not.toHaveProperty('credentials');
});

test.each(['cert-manager', 'secrets'])('with %s, only images and Secrets ignore a new name', (source) => {
  const secretNames = { ca: 'a', access: 'b', sessions: 'c', gatewayToken: 'd', jobsToken: 'e', agent: 'f' };
  const values = { ...FULL, certificates: { source }, fullnameOverride: 'other', secretNames };
  const text = JSON.stringify(render(values, CHART, '--namespace=team'));
  const names = new Set(text.match(/ringwatch-[a-z][\w-]*(?![\w-]|:\d+\.)|name":"ringwatch"/g));
  const secrets = ['backup-s3', 'consul', 'receivers', 'redis', 's3'];
  expect([...names].toSorted()).toEqual(secrets.map((name) => `ringwatch-${name}`));
});

function createParent(): string {
  const parent = newFolder();
  const [dependencies] = readBlocks('Use as a subchart', 'yaml');
  writeFileSync(join(parent, 'Chart.yaml'), `apiVersion: v2\nname: parent\nversion: 1.0.0\n${dependencies}`);
  cpSync(CHART, join(parent, 'charts/ringwatch'), { recursive: true });
  return parent;
}

test("a subchart ignores the parent's globals by default, as in release 0.3.0", () => {
  const parent = createParent();
  const compatibility = { openshift: { adaptSecurityContext: 'force' } };
  const global = { imageRegistry: 'a', image: { registry: 'b' }, imagePullSecrets: ['c'], compatibility };
  expect(render({ global }, parent)).toEqual(render({}, parent));
});

test("a subchart with an alias keeps its names, and follows the parent's condition and globals", () => {
  const parent = createParent();
  const global = { imageRegistry: 'mirror.example.com', imagePullSecrets: ['a'], image: 'foreign' };
  const monitoring = {
    enabled: true,
    useGlobal: true,
    image: { tag: 'v1' },
    imagePullSecrets: [{ name: 'b' }],
  };
  const objects = render({ global, monitoring }, parent);
  expect(listNames(objects)).toEqual(listNames(render()));
  expect(findPod(objects, 'agent')?.spec).toMatchObject({
    imagePullSecrets: [{ name: 'b' }, { name: 'a' }],
    containers: [{ image: 'mirror.example.com/ringwatch-agent:v1' }],
  });
  expect(render({ monitoring: { enabled: false } }, parent)).toEqual([]);
});

/** Returns the fields that an upgrade must keep. The bucket's Job is replaced with each image. */
function describeStableFields(all: readonly KubernetesObject[]): object {
  const objects = all.filter(({ kind }) => kind !== 'Job');
  const fields = objects.map(({ kind, metadata, data, spec = {} }) => {
    const { selector, podSelector, volumeClaimTemplates, serviceName } = spec;
    return { kind, name: metadata.name, data, selector, podSelector, volumeClaimTemplates, serviceName };
  });
  const pods = listPods(objects).map(({ env, spec: { securityContext, volumes, serviceAccountName } }) => ({
    env: { ...env, RINGWATCH_LISTEN: undefined },
    securityContext,
    volumes,
    serviceAccountName,
  }));
  return { fields, pods };
}

test('the values of 0.3.0 give the same names, selectors, ids, Secrets and jobs, also if reused', () => {
  const folder = newFolder();
  const archive = execFileSync('git', ['archive', RELEASE_0_3_0, 'docker/chart'], { cwd: ROOT });
  execFileSync('tar', ['-x'], { cwd: folder, input: archive });
  const previous = join(folder, 'docker/chart');
  const current = render(FULL);
  expect(describeStableFields(current)).toEqual(describeStableFields(render(FULL, previous)));
  // --reuse-values replaces the chart's defaults with those of the installed release.
  const reused = join(folder, 'reused');
  cpSync(CHART, reused, { recursive: true });
  cpSync(join(previous, 'values.yaml'), join(reused, 'values.yaml'));
  expect(render(FULL, reused)).toEqual(current);
});
