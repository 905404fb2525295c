export { bootstrap, type BootstrapOptions, type RunningApp } from './bootstrap.ts';
export { CONNECTIONS_MAX, CONNECTIONS_PER_ADDRESS_MAX } from '../connections.ts';
export { PatternListener } from './pattern-listener.ts';
export { UnaryClients, type UnaryClientsOptions } from './unary-clients.ts';
export { FRAME, GuardedRoutes, UPGRADE, type GuardedRoute, type RouteRights } from './route-rights.ts';
export { FaultFilter, faultOf } from './fault-filter.ts';
export type { PackageDefinition } from './decode-strictly.ts';
export { grpcGuests, headersOf, tokenInterceptor } from './token-interceptor.ts';
