/** The message with which the launcher describes the apps of a shared process. */
import { EXIT_CONFIG } from './config/load-config.ts';

/** A variable, because the apps' settings may contain passwords, and every user can read arguments. */
export const HOSTED_APPS_VARIABLE = 'RINGWATCH_HOSTED_APPS';

export interface HostedApp {
  readonly app: string;
  readonly args: readonly string[];
  /** These override the variables of the process. */
  readonly variables: NodeJS.ProcessEnv;
  /** The file descriptor of the app's log. */
  readonly logFd: number;
}

/** Removes the launcher's variable, so that no child inherits it. Exits if it is not set. */
export function takeHostedApps(): readonly HostedApp[] {
  const text = process.env[HOSTED_APPS_VARIABLE];
  Reflect.deleteProperty(process.env, HOSTED_APPS_VARIABLE);
  if (text !== undefined) return JSON.parse(text) as HostedApp[];
  process.stderr.write('cannot start: this program needs the launcher; run ringwatch start --single\n');
  return process.exit(EXIT_CONFIG);
}
