export { Fault, type FaultCode } from '@ringwatch/kernel';
export { Consul } from './consul.ts';
export type { ConsulOptions } from './link/consul-options.ts';
export { ConsulKv } from './kv/consul-kv.ts';
export { ConsulWatches, type ConsulNode, type ServiceCheck } from './watch/consul-watches.ts';
export type { State, Version, WatchStatesOptions } from './watch/states.ts';
export type { UserEvent } from './watch/user-events.ts';
export { ConsulLocks, type HeldLock, type LockOptions } from './lock/consul-locks.ts';
export {
  ConsulServices,
  type CheckRegistration,
  type RegisterOptions,
  type ServiceRegistration,
} from './service/consul-services.ts';
export type {
  CheckDefinition,
  Health,
  NodeCheckDefinition,
  ServiceDefinition,
} from './service/definition.ts';
export { ConsulDiscovery, type FindOptions, type FoundInstances } from './service/consul-discovery.ts';
export { ServiceAddresses, type ServiceAddressesOptions } from './service/service-addresses.ts';
export type { ServiceGroup } from './service/service-group.ts';
export type { HealthStatus, InstanceSelection, ServiceInstance } from './service/instance.ts';
export { DnsDiscovery, type DnsDiscoveryOptions, type DnsInstance } from './service/dns-discovery.ts';
export { Balancer, type BalancerOptions, type CallOptions } from './balance/balancer.ts';
export type { Strategy } from './balance/picker.ts';
export {
  ConsulAgent,
  gossipKey,
  type AgentInfo,
  type ConsulMember,
  type MemberStatus,
} from './consul-agent.ts';
export { EmbeddedConsul, type EmbeddedConsulOptions } from './embedded/embedded-consul.ts';
export { EVICTABLE_FLAGS } from './embedded/eviction.ts';
export { serveConsul } from './embedded/serve-consul.ts';
export { watchPrefix, type KvListener, type WatchOptions } from './kv/watch-prefix.ts';
export {
  VALUE_BYTES_MAX,
  type KvEntry,
  type KvListing,
  type KvListOptions,
  type KvOperation,
  type KvPutOptions,
  type KvRefusal,
  type KvStore,
} from './kv/kv-store.ts';
export { OPERATIONS_MAX } from './kv/kv-operations.ts';
export { CONSUL_PATH, handleConsulRequest } from './embedded/consul-http.ts';
export type { ConsulRequest, ConsulResponse } from './embedded/request.ts';
