/** The line with which a destructive command names its system, before it asks or deletes. */
import { pauseProgress } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import { pathOf } from './help/command-tree.ts';
import { describeSystem } from './local-system.ts';

export interface SystemFlags {
  /** Set by {@link announceSystem}. */
  readonly system?: string | undefined;
}

/** `rules sync` and `--prune` run in scheduled jobs, so they print the line only if they delete. */
const DESTRUCTIVE_COMMANDS = new Set([
  'config delete',
  'dashboards delete',
  'forget-host',
  'hosts delete',
  'join release',
  'join revoke',
  'leave',
  'members delete',
  'recover',
  'retention apply',
  'rules delete',
  'series delete',
  'silence expire',
  'store adopt',
  'store delete-embedded',
  'store detach',
  'store move',
  'store release',
]);

export function announceSystem(program: Command, command: Command): void {
  const system = describeSystem(command);
  program.setOptionValue('system', system);
  if (DESTRUCTIVE_COMMANDS.has(pathOf(command))) printSystem({ system });
}

export function printSystem({ system }: SystemFlags): void {
  if (system === undefined) return;
  pauseProgress();
  process.stderr.write(`system: ${system}\n`);
}
