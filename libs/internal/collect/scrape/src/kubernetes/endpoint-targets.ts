/** The targets of Endpoints and EndpointSlices, joined with their service, pods and nodes. */
import type { Labels } from '@ringwatch/metrics';
import { addressOf, containerPortsOf, meta, objectLabels, podLabels, presenceOf } from './object-targets.ts';
import type {
  Backend,
  Endpoints,
  EndpointSlice,
  Lookup,
  Pod,
  Port,
  Service,
  SliceEndpoint,
} from './objects.ts';

/** One port of one address. */
interface Socket extends Backend {
  readonly ip: string;
  readonly port: Port;
  readonly labels: Labels;
}

export function endpointsTargets({ metadata, subsets = [] }: Endpoints, lookup: Lookup): Labels[] {
  const sockets = subsets.flatMap(({ addresses = [], notReadyAddresses = [], ports = [] }) =>
    [...addresses, ...notReadyAddresses].flatMap((address, i) => {
      const labels = meta('endpoint', {
        hostname: address.hostname,
        node_name: address.nodeName,
        ready: i < addresses.length,
      });
      return ports.map((port) => ({ ...address, port, labels }));
    }),
  );
  const shared = objectLabels('service', lookup('service', metadata));
  return joinSockets('endpoint', sockets, lookup).map((target) => ({ ...shared, ...target }));
}

export function sliceTargets(
  { metadata, addressType, endpoints, ports }: EndpointSlice,
  lookup: Lookup,
): Labels[] {
  const sockets = (endpoints ?? []).flatMap((endpoint) =>
    (ports ?? []).flatMap((port) =>
      endpoint.addresses.map((ip) => ({ ...endpoint, ip, port, labels: sliceLabels(endpoint, port) })),
    ),
  );
  const shared = {
    ...objectLabels('service', findService(metadata, lookup)),
    ...meta('endpointslice', { address_type: addressType }),
  };
  return joinSockets('endpointslice', sockets, lookup).map((target) => ({ ...shared, ...target }));
}

/**
 * A dual-stack service lists each pod once per IP family, so only its primary family counts. A service whose
 * endpoints are all of the secondary family keeps them.
 */
export function withoutSecondarySlices(slices: EndpointSlice[], lookup: Lookup): EndpointSlice[] {
  const primaryFamilies = new Map<Service | undefined, string>();
  for (const { metadata, addressType, endpoints } of slices) {
    const service = findService(metadata, lookup);
    const { ipFamilyPolicy = '', ipFamilies = [] } = service?.spec ?? {};
    const isPrimary = ipFamilyPolicy.endsWith('DualStack') && ipFamilies[0] === addressType;
    if (isPrimary && (endpoints ?? []).length > 0) primaryFamilies.set(service, addressType);
  }
  return slices.filter(({ metadata, addressType }) => {
    const primary = primaryFamilies.get(findService(metadata, lookup));
    return primary === undefined || primary === addressType;
  });
}

function findService({ namespace, labels }: EndpointSlice['metadata'], lookup: Lookup): Service | undefined {
  return lookup('service', { namespace, name: labels?.['kubernetes.io/service-name'] });
}

function sliceLabels(
  { hostname, nodeName, zone, conditions, deprecatedTopology }: SliceEndpoint,
  { port, appProtocol }: Port,
): Labels {
  return {
    ...meta('endpointslice', { port, port_app_protocol: appProtocol }),
    ...meta('endpointslice_endpoint', { hostname, node_name: nodeName, zone }),
    ...meta('endpointslice_endpoint_conditions', conditions),
    ...meta('endpointslice_endpoint_topology', deprecatedTopology),
    ...meta('endpointslice_endpoint_topology_present', presenceOf(deprecatedTopology)),
  };
}

/** The pods behind the sockets also get a target for each container port that no socket has. */
function joinSockets(prefix: string, sockets: readonly Socket[], lookup: Lookup): Labels[] {
  const served = new Map<Pod, (number | undefined)[]>();
  const targets: Labels[] = [];
  for (const { ip, port, labels, nodeName, targetRef = {} } of sockets) {
    const pod = targetRef.kind === 'Pod' ? lookup('pod', targetRef) : undefined;
    if (pod !== undefined) served.set(pod, [...(served.get(pod) ?? []), port.port]);
    targets.push({
      __address__: addressOf(ip, port.port),
      ...labels,
      ...meta(`${prefix}_port`, { name: port.name, protocol: port.protocol }),
      ...meta(`${prefix}_address_target`, { kind: targetRef.kind, name: targetRef.name }),
      ...objectLabels(
        'node',
        lookup('node', { name: targetRef.kind === 'Node' ? targetRef.name : nodeName }),
      ),
      ...(pod && podLabels(pod)),
      ...(pod &&
        containerPortsOf(pod).findLast(({ number }) => number !== undefined && number === port.port)?.labels),
    });
  }
  for (const [pod, ports] of served) {
    const { podIP } = pod.status;
    for (const { number, labels } of containerPortsOf(pod))
      if (podIP && number !== undefined && !ports.includes(number))
        targets.push({ __address__: addressOf(podIP, number), ...podLabels(pod), ...labels });
  }
  return targets;
}
