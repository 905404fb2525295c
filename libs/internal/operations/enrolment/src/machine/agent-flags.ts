/** Updates the flags in an agent's `agent.yaml`. A join replaces only the values that joins generate. */
import { dirname } from 'node:path';
import { pathsIn, type AgentPaths } from './agent-files.ts';
import { SERVICE_PATHS } from './systemd-service.ts';

/** The values in an existing file, by the flag's name in camel case. */
export type SavedFlags = Readonly<Record<string, readonly string[] | undefined>>;

/** Flags by name, without the dashes. An undefined value removes the flag. */
export type AgentSettings = Readonly<Record<string, string | number | readonly string[] | undefined>>;

const HEADER = `# The flags of the ringwatch agent. Add further flags here, and restart the agent.
# Joining again updates the generated values, and keeps yours.
`;
/** This comment line distinguishes the server's addresses from those that the operator has entered. */
const GRANTED_PREFIX = "# The server's brokers at the last join: ";
const GRANTED_LINE = new RegExp(`^${GRANTED_PREFIX}(.*)\\r?\\n?`, 'm');

/** Sets top-level keys in a YAML text. JSON is valid YAML, and keeps every value a text. */
export function mergeSettings(previous: string | undefined, settings: AgentSettings): string {
  let text = (previous ?? HEADER).replaceAll(/\r\n?/g, '\n').replace(/(?<=[^\n])$/, '\n');
  for (const [key, value] of Object.entries(settings)) {
    const line = value === undefined ? '' : `${key}: ${JSON.stringify(value)}\n`;
    // The value may continue on indented lines or as list items, also after blank lines and comments.
    const entry = new RegExp(String.raw`^["']?${key}["']? *:.*\n(?:(?:(?:#.*)?\n)*(?:[ \t]|- ).*\n)*`, 'm');
    text = entry.test(text) ? text.replace(entry, () => line) : text + line;
  }
  return text;
}

/** Returns the brokers of the file if the operator has changed them since the last join. */
export function findOwnBrokers(text: string | undefined, saved: SavedFlags): readonly string[] | undefined {
  const granted = GRANTED_LINE.exec(text ?? '')?.[1]?.trim();
  const brokers = saved['brokers'];
  return granted === undefined || granted === brokers?.join(' ') ? undefined : brokers;
}

export function recordGrantedBrokers(text: string, brokers: readonly string[]): string {
  const line = `${GRANTED_PREFIX}${brokers.join(' ')}\n`;
  return GRANTED_LINE.test(text) ? text.replace(GRANTED_LINE, () => line) : text + line;
}

/**
 * Returns the flags with paths that a join must set. A generated path follows a folder that was copied or
 * adopted by the service. Any other path stays, unless it would hide a new token.
 */
export function choosePathFlags(saved: SavedFlags, paths: AgentPaths, hasNewToken: boolean): AgentSettings {
  const credentials = [...(saved['tokenFile'] ?? []), ...(saved['authority'] ?? [])];
  const layouts = [SERVICE_PATHS, ...credentials.map((path) => pathsIn(dirname(path)))];
  const isGenerated = (name: string, kind: keyof AgentPaths): boolean => {
    const [path] = saved[name] ?? [];
    return path === undefined || layouts.some((layout) => layout[kind] === path);
  };
  return {
    ...((hasNewToken || isGenerated('tokenFile', 'token')) && { 'token-file': paths.token }),
    ...(isGenerated('authority', 'authority') && { authority: paths.authority }),
    ...(isGenerated('dataDir', 'data') && { 'data-dir': paths.data }),
  };
}
