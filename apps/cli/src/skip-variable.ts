/** Reads the agent's `--skip-unsupported-jobs` from its variable, so that a check agrees with the agent. */
export function readSkipVariable(env: NodeJS.ProcessEnv): boolean {
  const value = env['RINGWATCH_SKIP_UNSUPPORTED_JOBS'];
  return value === 'true' || value === '1';
}
