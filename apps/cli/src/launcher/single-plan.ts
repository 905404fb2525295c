/** `start --single`: which apps share a process. */
import { FIRST_LOG_FD, type PlannedApp } from '@ringwatch/launcher';
import { HOSTED_APPS_VARIABLE, type HostedApp } from '@ringwatch/service';

/** An agent has targets if one of these variables is set. */
const TARGET_VARIABLES = /^RINGWATCH_(PROMETHEUS_CONFIG|SCRAPE(_FILE|_CONSUL_(SERVICE|TAG|NODE))?)$/;

/** Puts the apps into one process. A scraping agent stays separate, or it would delay acknowledgements. */
export function shareProcess(
  plan: readonly PlannedApp[],
  env: NodeJS.ProcessEnv,
  hasTargetsFile = false,
): PlannedApp[] {
  const separate = plan.filter(
    ({ app, variables }) => app === 'agent' && (hasTargetsFile || hasTargets({ ...env, ...variables })),
  );
  const hosted = plan.filter((app) => !separate.includes(app));
  const message = hosted.map(({ app, args, variables }, i): HostedApp => ({
    app,
    args,
    variables,
    logFd: FIRST_LOG_FD + i,
  }));
  const variables = { [HOSTED_APPS_VARIABLE]: JSON.stringify(message) };
  // Output outside the apps' logs, such as Node's report of a fatal error, goes to the broker's log.
  return [{ app: 'single', name: 'broker', args: [], variables, hosted }, ...separate];
}

function hasTargets(env: NodeJS.ProcessEnv): boolean {
  return Object.entries(env).some(([name, value = '']) => TARGET_VARIABLES.test(name) && value !== '');
}
