export type { SavedFlags } from './agent-flags.ts';
export { joinMachine, type JoinedAgent } from './join-machine.ts';
export { JOIN_USAGE, parseJoinOptions } from './join-options.ts';
