import type { MemberProfile } from '@ringwatch/cluster';

/** The `host:port` of each open listener. */
export interface BoundAddresses {
  readonly http?: string | undefined;
  readonly grpc?: string | undefined;
}

/** Replaces each port 0 with the port that the operating system assigned to the listener. */
export function withBoundPorts(member: MemberProfile, bound: BoundAddresses): MemberProfile {
  const addressOf = (listener: keyof BoundAddresses): string =>
    member.addresses[listener].replace(/:0$/, /:\d+$/.exec(bound[listener] ?? '')?.[0] ?? ':0');
  return { ...member, addresses: { ...member.addresses, grpc: addressOf('grpc'), http: addressOf('http') } };
}
