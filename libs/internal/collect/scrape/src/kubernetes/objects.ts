/** The fields of Kubernetes objects that discovery reads. The API omits empty fields. */
import type { Labels } from '@ringwatch/metrics';

export interface KubernetesObject {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid?: string;
    readonly resourceVersion?: string;
    readonly labels?: Labels;
    readonly annotations?: Labels;
    readonly ownerReferences?: readonly (Reference & { readonly controller?: boolean })[];
    managedFields?: unknown;
  };
}

export interface Reference {
  readonly kind?: string;
  readonly name?: string;
  readonly namespace?: string;
}

export interface Port {
  readonly name?: string;
  readonly port?: number;
  readonly containerPort?: number;
  readonly protocol?: string;
  readonly appProtocol?: string;
}

export interface Container {
  readonly name: string;
  readonly image?: string;
  readonly ports?: readonly Port[];
}

type Statuses = readonly { readonly name: string; readonly containerID?: string }[];

export interface Pod extends KubernetesObject {
  readonly spec: {
    readonly nodeName?: string;
    readonly containers: readonly Container[];
    readonly initContainers?: readonly Container[];
  };
  readonly status: {
    readonly podIP?: string;
    readonly hostIP?: string;
    readonly phase?: string;
    readonly conditions?: readonly Record<'type' | 'status', string>[];
    readonly containerStatuses?: Statuses;
    readonly initContainerStatuses?: Statuses;
  };
}

export interface Node extends KubernetesObject {
  readonly spec: { readonly providerID?: string };
  readonly status: {
    readonly addresses?: readonly Record<'type' | 'address', string>[];
    readonly conditions?: readonly Record<'type' | 'status', string>[];
    readonly daemonEndpoints?: { readonly kubeletEndpoint: { readonly Port: number } };
  };
}

export interface Service extends KubernetesObject {
  readonly spec: Partial<Record<'type' | 'clusterIP' | 'externalName' | 'loadBalancerIP', string>> & {
    /** The first family is the primary one. */
    readonly ipFamilies?: readonly string[];
    readonly ipFamilyPolicy?: string;
    readonly ports?: readonly Port[];
  };
}

export interface Ingress extends KubernetesObject {
  readonly spec: {
    readonly ingressClassName?: string;
    readonly tls?: readonly { readonly hosts?: readonly string[] }[];
    readonly rules?: readonly {
      readonly host?: string;
      readonly http?: { readonly paths: readonly { readonly path?: string }[] };
    }[];
  };
}

export interface Backend {
  readonly hostname?: string;
  readonly nodeName?: string;
  readonly targetRef?: Reference;
}

type Addresses = readonly (Backend & { readonly ip: string })[];

export interface Endpoints extends KubernetesObject {
  readonly subsets?: readonly {
    readonly addresses?: Addresses;
    readonly notReadyAddresses?: Addresses;
    readonly ports?: readonly Port[];
  }[];
}

export interface SliceEndpoint extends Backend {
  readonly addresses: readonly string[];
  readonly conditions?: Readonly<Record<string, boolean>>;
  readonly zone?: string;
  readonly deprecatedTopology?: Labels;
}

export interface EndpointSlice extends KubernetesObject {
  readonly addressType: string;
  readonly ports?: readonly Port[] | null;
  readonly endpoints?: readonly SliceEndpoint[] | null;
}

export interface ObjectsByRole {
  readonly node: Node;
  readonly pod: Pod;
  readonly service: Service;
  readonly ingress: Ingress;
  readonly endpoints: Endpoints;
  readonly endpointslice: EndpointSlice;
}

export type Role = keyof ObjectsByRole;

/** The kinds that are not roles only supply the labels of `attach_metadata`. */
export type ObjectsByKind = ObjectsByRole & Record<'namespace' | 'replicaset' | 'job', KubernetesObject>;

export type Kind = keyof ObjectsByKind;

/** Finds an object among the watched ones. */
export type Lookup = <K extends Kind>(
  kind: K,
  reference: { readonly name?: string | undefined; readonly namespace?: string | undefined },
) => ObjectsByKind[K] | undefined;
