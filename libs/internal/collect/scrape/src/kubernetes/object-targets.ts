/** The targets of nodes, pods, services and ingresses, with Prometheus' `__meta_kubernetes_*` labels. */
import { formatHostPort } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { metaLabels, type LabelValues } from '../discovery/polling.ts';
import type {
  Container,
  Ingress,
  Kind,
  KubernetesObject,
  Lookup,
  Node,
  Pod,
  Port,
  Reference,
  Role,
  Service,
} from './objects.ts';

/** In order of preference. */
const NODE_ADDRESS_TYPES = [
  'InternalIP',
  'InternalDNS',
  'ExternalIP',
  'ExternalDNS',
  'LegacyHostIP',
  'Hostname',
];

export function meta(prefix: string, values: LabelValues | undefined): Labels {
  return metaLabels(`kubernetes_${prefix}`, values);
}

export function presenceOf(labels: Labels = {}): LabelValues {
  return Object.fromEntries(Object.keys(labels).map((name) => [name, true]));
}

export function objectLabels(role: Role, object: KubernetesObject | undefined): Labels {
  if (object === undefined) return {};
  return { ...meta(role, { name: object.metadata.name }), ...labelsAndAnnotations(role, object) };
}

export function labelsAndAnnotations(kind: Kind, object: KubernetesObject | undefined): Labels {
  const { labels, annotations } = object?.metadata ?? {};
  return {
    ...meta(`${kind}_label`, labels),
    ...meta(`${kind}_labelpresent`, presenceOf(labels)),
    ...meta(`${kind}_annotation`, annotations),
    ...meta(`${kind}_annotationpresent`, presenceOf(annotations)),
  };
}

export function findController(object: KubernetesObject | undefined): Reference | undefined {
  return object?.metadata.ownerReferences?.find((owner) => owner.controller);
}

export function podLabels(pod: Pod): Labels {
  const { metadata, spec, status } = pod;
  const controller = findController(pod);
  return {
    ...objectLabels('pod', pod),
    ...meta('pod', {
      controller_kind: controller?.kind,
      controller_name: controller?.name,
      host_ip: status.hostIP,
      ip: status.podIP,
      node_name: spec.nodeName,
      phase: status.phase,
      ready: status.conditions?.find(({ type }) => type === 'Ready')?.status.toLowerCase() ?? 'unknown',
      uid: metadata.uid,
    }),
  };
}

export interface ContainerPort {
  readonly container: Container;
  /** Undefined for a container without ports. */
  readonly number: number | undefined;
  readonly labels: Labels;
}

export function containerPortsOf({ spec: { containers, initContainers = [] } }: Pod): ContainerPort[] {
  return [...containers, ...initContainers].flatMap((container) =>
    (container.ports ?? [{}]).map((port: Port) => ({
      container,
      number: port.containerPort,
      labels: meta('pod_container', {
        image: container.image,
        init: initContainers.includes(container),
        name: container.name,
        port_name: port.name,
        port_number: port.containerPort,
        port_protocol: port.protocol,
      }),
    })),
  );
}

export function addressOf(host: string, port: number | undefined): string {
  return port === undefined ? host : formatHostPort(host, port);
}

export function podTargets(pod: Pod, lookup: Lookup): Labels[] {
  const { podIP, containerStatuses = [], initContainerStatuses = [] } = pod.status;
  if (!podIP) return [];
  const statuses = [...containerStatuses, ...initContainerStatuses];
  const shared = { ...podLabels(pod), ...objectLabels('node', lookup('node', { name: pod.spec.nodeName })) };
  return containerPortsOf(pod).map(({ container, number, labels }) => ({
    __address__: addressOf(podIP, number),
    ...shared,
    ...labels,
    ...meta('pod_container', { id: statuses.find(({ name }) => name === container.name)?.containerID }),
  }));
}

export function nodeTargets({ metadata, spec, status }: Node): Labels[] {
  const firstByType = Object.fromEntries(
    (status.addresses ?? []).toReversed().map(({ type, address }) => [type, address]),
  );
  const address = NODE_ADDRESS_TYPES.map((type) => firstByType[type]).find(Boolean);
  if (address === undefined) return [];
  const conditions = (status.conditions ?? []).map(
    (condition) => [condition.type.toLowerCase(), condition.status.toLowerCase()] as const,
  );
  return [
    {
      __address__: formatHostPort(address, status.daemonEndpoints?.kubeletEndpoint.Port ?? 0),
      instance: metadata.name,
      ...meta('node', { provider_id: spec.providerID }),
      ...meta('node_address', firstByType),
      ...meta('node_condition', Object.fromEntries(conditions)),
    },
  ];
}

export function serviceTargets({ metadata, spec }: Service): Labels[] {
  return (spec.ports ?? []).map(({ name, port, protocol }) => ({
    __address__: addressOf(`${metadata.name}.${metadata.namespace}.svc`, port),
    ...meta('service', {
      cluster_ip: spec.clusterIP,
      external_name: spec.externalName,
      loadbalancer_ip: spec.type === 'LoadBalancer' ? spec.loadBalancerIP : undefined,
      port_name: name,
      port_number: port,
      port_protocol: protocol,
      type: spec.type,
    }),
  }));
}

export function ingressTargets({ spec }: Ingress): Labels[] {
  const secured = new Set(spec.tls?.flatMap(({ hosts = [] }) => hosts));
  return (spec.rules ?? []).flatMap(({ host = '', http }) => {
    const scheme = secured.has(host) || secured.has(host.replace(/^[^.]*/, '*')) ? 'https' : 'http';
    return (http?.paths ?? [{}]).map(({ path }) => ({
      __address__: host,
      ...meta('ingress', { class_name: spec.ingressClassName, host, path: path || '/', scheme }),
    }));
  });
}
