/**
 * The environment for tsc and the type-aware linter, which are Go programs. Fewer garbage collections save
 * them a fifth of their CPU time, for up to 600 MB more memory.
 */
export const GO_TOOL_ENV = { GOGC: '300' };
