/** Objects of every role. Their addresses are only labels: the specs send all scrapes to loopback. */
import type { Kubernetes } from '../../../../../../tools/services/index.mjs';

export const CORE = '/api/v1/namespaces/default';
const IP = '192.0.2.1';

function metadataOf(name: string) {
  const annotations = {
    'prometheus.io/scrape': 'true',
    'prometheus.io/port': '81',
    'prometheus.io/param_a': 'b',
    empty: '',
  };
  return { name, annotations, labels: { 'kubernetes.io/service-name': 'web', app: name } };
}

export async function createPod(cluster: Kubernetes, name: string, podIP = IP): Promise<void> {
  const ports = [
    { name: 'http', containerPort: 80 },
    { containerPort: 53, protocol: 'UDP' },
  ];
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'set', uid: '1', controller: true },
  ];
  const spec = {
    nodeName: 'n1',
    containers: [
      { name: 'app', image: 'a', ports },
      { name: 'portless', image: 'b' },
    ],
    initContainers: [{ name: 'sidecar', image: 'c', ports: [{ containerPort: 82 }] }],
  };
  await cluster.call('POST', `${CORE}/pods`, { metadata: { ...metadataOf(name), ownerReferences }, spec });
  const status = {
    podIP,
    hostIP: IP,
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'True' }],
    containerStatuses: [{ name: 'app', containerID: 'cri://1' }],
  };
  await cluster.call('PATCH', `${CORE}/pods/${name}/status`, { status });
}

export async function createObjects(cluster: Kubernetes): Promise<void> {
  const create = (path: string, name: string, fields: object) =>
    cluster.call('POST', path, { metadata: metadataOf(name), ...fields });
  const addresses = [
    { type: 'Hostname', address: 'n1.test' },
    { type: 'InternalIP', address: IP },
  ];
  await create('/api/v1/nodes', 'n1', {
    spec: { providerID: 'p://1' },
    status: { addresses, daemonEndpoints: { kubeletEndpoint: { Port: 10_250 } } },
  });
  await createPod(cluster, 'web-1');
  await createPod(cluster, 'web-6', '2001:db8::1');
  await createPod(cluster, 'pending', '');
  const ports = [{ name: 'http', port: 80, appProtocol: 'http' }];
  await create(`${CORE}/services`, 'web', { spec: { ports, type: 'LoadBalancer', loadBalancerIP: IP } });
  await create(`${CORE}/services`, 'alias', {
    spec: { ports, type: 'ExternalName', externalName: 'a.test' },
  });
  const pod = {
    hostname: 'h',
    nodeName: 'n1',
    targetRef: { kind: 'Pod', namespace: 'default', name: 'web-1' },
  };
  const node = { targetRef: { kind: 'Node', name: 'n1' } };
  await create(`${CORE}/endpoints`, 'web', {
    subsets: [{ ports, addresses: [{ ip: IP, ...pod }], notReadyAddresses: [{ ip: '192.0.2.2', ...node }] }],
  });
  await create('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices', 'web-x', {
    addressType: 'IPv4',
    ports,
    endpoints: [
      { addresses: [IP], zone: 'z', conditions: { ready: true, terminating: false }, ...pod },
      { addresses: ['192.0.2.2'], ...node },
    ],
  });
  const paths = [
    { path: '/p', pathType: 'Exact', backend: { service: { name: 'web', port: { number: 80 } } } },
  ];
  await create('/apis/networking.k8s.io/v1/namespaces/default/ingresses', 'web', {
    spec: {
      ingressClassName: 'c',
      tls: [{ hosts: ['*.a.test'] }],
      rules: [{ host: 'x.a.test', http: { paths } }, { host: 'b.test' }],
    },
  });
}
