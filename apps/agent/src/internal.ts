/** For `apps/single`, which runs this app in a shared process. */
export { trustMachineCas } from '@ringwatch/tls';
export type { Agent } from './agent.ts';
export { agentConfig } from './config.ts';
export { endProcess } from './end-process.ts';
export { startAgent } from './start-agent.ts';
