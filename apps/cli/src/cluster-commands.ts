/** The commands that change a cluster's members, placement and version, or recover it. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster, ClusterMember, ClusterPartition } from '@ringwatch/contracts';
import { parseSize } from '@ringwatch/kernel/text';
import { EXIT, Failure, logProgress, plural, type BrokerApi } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import { nameOf, planText, recoveryText } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { confirmRemoval, type DeletionFlags } from './confirm.ts';
import { findMember } from './find-member.ts';
import { addPlanCommand } from './plan-command.ts';

const POLL_INTERVAL_MS = 1_000;
const FORCE_LEAVE = 'do not wait for brokers that are still copying history, which may then be lost';
const SNAPSHOT_USAGE =
  'usage: "snapshot save" or "snapshot verify NAME"; ' +
  "list and delete snapshots as folders in snapshots/ of the broker's data directory";

export function addClusterCommands(program: Command, context: CommandContext): void {
  addPlanCommand(program, context);
  addPlacementCommands(program, context);
  addMovesCommand(program, context);
  addLifecycleCommands(program, context);
  addMemberDeletion(program, context);
}

function addPlacementCommands(program: Command, { api, print }: CommandContext): void {
  program
    .command('weight <broker> <weight>')
    .description("set a broker's share of partitions; with 0 it votes in none")
    .action(async (given: string, weight: string) => {
      const { id } = findMember(await api().cluster(), given);
      await api().change(id, `weight/${weight}`);
      print({ id, weight: Number(weight) }, '');
    });

  program
    .command('maintenance <broker> <on|off>')
    .description('move leadership off a broker, so that it can restart without interrupting ingest')
    .action(async (given: string, state: string) => {
      if (state !== 'on' && state !== 'off')
        throw new Failure(`expected "on" or "off", got "${state}"`, EXIT.usage);
      const { id } = findMember(await api().cluster(), given);
      await api().change(id, 'maintenance', state === 'off');
      if (state === 'off') return print({ id, inMaintenance: false }, '');
      await untilMoved(api(), ({ leader, partitions }) => {
        const led = partitions.filter((partition) => partition.leader === id);
        return led.length > 0 || leader === id ? led : undefined;
      });
      print({ id, inMaintenance: true }, '');
    });

  program
    .command('lead <partition> <broker>')
    .description("make one of a partition's voters its leader; it may give up another partition in exchange")
    .action(async (partition: string, given: string) => {
      const { id } = findMember(await api().cluster(), given);
      await api().lead(partition, id);
      print({ partition: Number(partition), leader: id }, '');
    });
}

function addMovesCommand(program: Command, { api, print }: CommandContext): void {
  program
    .command('moves <action> [bytes]')
    .description(
      '"pause" or "resume" partition moves, or limit the "rate" of history copying in bytes per second',
    )
    .action(async (action: string, bytes?: string) => {
      if (action === 'rate' && bytes !== undefined) {
        const rate = String(parseSize(bytes) ?? bytes);
        await api().limitCopying(rate);
        return print({ bytesPerSecond: Number(rate) }, '');
      }
      if ((action !== 'pause' && action !== 'resume') || bytes !== undefined)
        throw new Failure('usage: "moves pause", "moves resume" or "moves rate BYTES"', EXIT.usage);
      await api().pauseMoves(action === 'pause');
      print({ movesPaused: action === 'pause' }, '');
    });
}

function addLifecycleCommands(program: Command, context: CommandContext): void {
  const { api, print } = context;
  program
    .command('leave <broker>')
    .description('remove a broker from the cluster; it exits when its partitions have moved')
    .option('--force', FORCE_LEAVE)
    .action(async (given: string, { force = false }: { readonly force?: boolean }) => {
      const cluster = await api().cluster();
      await removeMember(cluster, findMember(cluster, given), force, context);
    });

  program
    .command('finalise')
    .description('end the hold of --hold-version and enable new formats; a rollback is then impossible')
    .action(async () => {
      const { version: before, members } = await api().cluster();
      const version = Math.min(...members.map((member) => member.version));
      const old = members.filter((member) => member.version === version);
      const listed = old.map(({ addresses }) => addresses['http']).join(', ');
      if (version === before && old.length < members.length)
        throw new Failure(`cannot finalise; not upgraded: ${listed}; upgrade these brokers first`);
      await api().raiseVersion(version);
      print({ version }, `the cluster has version ${version}\n`);
    });

  program
    .command('recover')
    .description("show the groups that have lost their quorum; run it on a surviving broker's machine")
    .option('--unsafe', 'permanently drop the lost brokers; data that only they had is lost')
    .option('--restart-empty <partitions>', 'with --unsafe: accept the loss of these partitions, such as 3,7')
    .action(async (options: { readonly unsafe?: boolean; readonly restartEmpty?: string }) => {
      const { unsafe = false, restartEmpty } = options;
      if (restartEmpty !== undefined && !(unsafe && /^\d+(,\d+)*$/.test(restartEmpty)))
        throw new Failure('usage: "recover --unsafe --restart-empty 3,7"', EXIT.usage);
      const broker = await api().firstResponding();
      // A recovery removes the lost brokers, and their names with them.
      const members = await broker.membersIfReadable();
      const recovery = unsafe ? await broker.recover(restartEmpty) : await broker.planRecovery();
      print(recovery, recoveryText(recovery, members, unsafe));
    });

  program
    .command('snapshot <save|verify> [name]')
    .description("save or verify a snapshot of the cluster on the broker's disk, for a broker's --restore")
    .action(async (action: string, name?: string) => {
      const isSave = action === 'save' && name === undefined;
      if (!isSave && (action !== 'verify' || !/^[\w-]+$/.test(name ?? '')))
        throw new Failure(SNAPSHOT_USAGE, EXIT.usage);
      const broker = await api().firstResponding();
      const snapshot = name === undefined ? await broker.saveSnapshot() : await broker.verifySnapshot(name);
      const { lostUntil = 0, folder, bytes } = snapshot;
      const lacks =
        lostUntil === 0 ? '' : `history is missing up to ${new Date(lostUntil * 1_000).toISOString()}\n`;
      print(snapshot, `${snapshot.name}: ${bytes} bytes in ${folder}, intact\n${lacks}`);
    });
}

/** `members delete` is `leave` with the preview of `plan`, and a confirmation. */
function addMemberDeletion(program: Command, context: CommandContext): void {
  const { api, print } = context;
  const members = program.commands.find((command) => command.name() === 'members') as Command;
  members
    .command('delete <broker>')
    .description('remove a broker from the cluster, after a preview of the moves and a confirmation')
    .option('--force', FORCE_LEAVE)
    .option('-y, --yes', 'remove without confirmation')
    .option('--dry-run', 'print the preview and remove nothing')
    .action(async (given: string, flags: DeletionFlags & { readonly force?: boolean }) => {
      const { dryRun = false, yes = false, force = false } = flags;
      const cluster = await api().cluster();
      const member = findMember(cluster, given);
      if (dryRun || !yes) {
        const plan = await api().plan(member.id, 'leave');
        const preview = planText(plan, cluster.members);
        if (dryRun) return print(plan, preview);
        await confirmRemoval('removing a broker', preview, `Remove ${nameOf(cluster.members, member.id)}?`);
      }
      await removeMember(cluster, member, force, context);
    });
}

async function removeMember(
  cluster: Cluster,
  { id, addresses }: ClusterMember,
  force: boolean,
  { api, print }: CommandContext,
): Promise<void> {
  await leave(api(), id, force);
  // Poll another broker, because the leaving broker stops receiving cluster updates.
  const other = cluster.members.find((member) => member.id !== id && member.state === 'active');
  const staying = other === undefined ? api() : api().preferring(other.addresses['http']);
  await untilMoved(staying, ({ members, partitions }) => {
    const isThere = members.some((member) => member.id === id);
    return isThere ? partitions.filter(({ replicas }) => replicas.includes(id)) : undefined;
  });
  print(
    { id, addresses },
    `${nameOf(cluster.members, id)} (${addresses['http']}) has left and can be stopped\n`,
  );
}

/** Polls the cluster and prints progress until `left` returns undefined. */
async function untilMoved(
  broker: BrokerApi,
  left: (cluster: Cluster) => readonly ClusterPartition[] | undefined,
): Promise<void> {
  for (let lastMessage = ''; ; await delay(POLL_INTERVAL_MS)) {
    const cluster = await broker.cluster();
    const partitions = left(cluster);
    if (partitions === undefined) return;
    if (cluster.movesPaused) throw new Failure('partition moves are paused: run ringwatch moves resume');
    const now = `${plural(partitions.length, 'partition')} to move`;
    if (now !== lastMessage) logProgress(now);
    lastMessage = now;
  }
}

/** Requests a leave, retrying while another broker is still copying history. */
async function leave(broker: BrokerApi, id: string, isForced: boolean): Promise<void> {
  if (isForced) return broker.change(id, 'leave?force=true');
  for (let lastMessage = ''; ; await delay(POLL_INTERVAL_MS)) {
    try {
      return await broker.change(id, 'leave');
    } catch (error) {
      if (!(error instanceof Failure) || error.reason !== 'history_incomplete') throw error;
      if (error.message !== lastMessage) logProgress(error.message);
      lastMessage = error.message;
    }
  }
}
