/** Builds the folder of a checkout in two stages, and reuses the stages that an earlier run has kept. */
import {
  constants,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { ChildApp } from '@ringwatch/testing';
import { LeapingClock } from '../../src/ageing/leaping-clock.ts';
import { scrape } from '../../src/scrape.ts';
import { until } from '../../src/until.ts';
import { shiftedClockEnv } from '../../src/upgrade/fixture.ts';
import { importFrom } from './checkout.ts';
import type { History } from './history.ts';
import { writeRawBlocks } from './raw-blocks.ts';
import { sendReports } from './send-reports.ts';
import { blocksFolderOf, PARTITIONS, System } from './system.ts';

const WINDOW_MS = 600_000;
/** By this time after the end of a window, its flush is due. */
const FLUSH_DELAY_MS = 240_000;
const FLUSH = { timeoutMs: 900_000, intervalMs: 1_000 };
/** The log drops flushed reports at once, so that no query reads them there. */
const LOAD_FLAGS = ['--no-evaluate-rules', '--retained-ms=1000', '--trim-delay-ms=1000'];
/** This file has the time at which a stage ended on the broker's clock, in Unix milliseconds. */
const CLOCK_FILE = 'clock';

export interface Subject {
  readonly checkout: string;
  readonly hasRedis: boolean;
  readonly history: History;
}

export interface ResumedSystem {
  readonly system: System;
  /** Reads the clock of its processes. */
  readonly nowMs: () => number;
}

/** Builds `folder` unless it exists. An interrupted build leaves no such folder. */
export async function buildOnce(folder: string, build: (partial: string) => Promise<void>): Promise<void> {
  if (existsSync(folder)) return;
  const partial = `${folder}.partial`;
  rmSync(partial, { recursive: true, force: true });
  const startMs = performance.now();
  await build(partial);
  renameSync(partial, folder);
  console.error(`fleet-history: built ${folder} in ${Math.round((performance.now() - startMs) / 1_000)} s`);
}

/** Returns a folder below `root` that has the history. */
export async function prepareLoaded(subject: Subject, root: string): Promise<string> {
  const loaded = join(root, 'loaded');
  await buildOnce(loaded, (folder) => load(subject, folder));
  return loaded;
}

/** Returns a folder below `root` that has the history and all derived data. */
export async function prepareFolder(subject: Subject, root: string): Promise<string> {
  const { CLUSTER_VERSION: version } = await importFrom(subject.checkout, '@ringwatch/cluster');
  const loaded = await prepareLoaded(subject, root);
  const derived = join(root, `derived-${version}`);
  await buildOnce(derived, (folder) => derive(subject, loaded, folder));
  return derived;
}

/** Opens a copy of a stage. Its clock continues from the end of that stage. */
export async function resume(subject: Subject, stage: string, folder: string): Promise<ResumedSystem> {
  cpSync(stage, folder, { recursive: true, mode: constants.COPYFILE_FICLONE });
  const resumedMs = Number(readFileSync(join(folder, CLOCK_FILE), 'utf8'));
  const offsetMs = resumedMs - Date.now();
  const system = await System.open({ ...subject, folder, clockEnv: shiftedClockEnv(resumedMs) });
  return { system, nowMs: () => Date.now() + offsetMs };
}

async function load(subject: Subject, folder: string): Promise<void> {
  const { checkout, hasRedis, history } = subject;
  mkdirSync(folder, { recursive: true });
  const clock = new LeapingClock(folder, 1_000 * history.end);
  const system = await System.open({ ...subject, folder, clockEnv: clock.env });
  const broker = await system.startBroker(LOAD_FLAGS);
  await sendReports(broker, history, hasRedis ? history.start : history.sealedUntil);
  await clock.leapTo(Math.ceil(clock.nowMs() / WINDOW_MS) * WINDOW_MS + FLUSH_DELAY_MS);
  const isFlushed = async (): Promise<boolean> =>
    (await scrape(broker.http, 'ringwatch_log_unflushed_bytes'))[0] === 0;
  await until('a flushed log', isFlushed, FLUSH);
  await system.settle(broker);
  await system.stop();
  writeFileSync(join(folder, CLOCK_FILE), String(clock.nowMs()));
  if (!hasRedis) await writeRawBlocks(checkout, blocksFolderOf(folder), history);
}

/** A broker raises the cluster version only after some minutes, and a baseline may never do so. */
export async function finalise({ checkout }: Subject, { http }: ChildApp): Promise<void> {
  const { CLUSTER_VERSION: version } = await importFrom(checkout, '@ringwatch/cluster');
  // The request fails until the broker has recorded its own version.
  const isRaised = async (): Promise<boolean> =>
    (await fetch(`${http}/api/v1/cluster/version/${version}`, { method: 'PUT' })).ok;
  await until(`cluster version ${version}`, isRaised);
}

async function derive(subject: Subject, loaded: string, folder: string): Promise<void> {
  const { system, nowMs } = await resume(subject, loaded, folder);
  const broker = await system.startBroker(LOAD_FLAGS);
  await finalise(subject, broker);
  // The raw blocks have bypassed the log, as those of a restore do.
  const paths = Array.from({ length: PARTITIONS }, (_, partition) => `partitions/${partition}/adopt`);
  for (const path of subject.hasRedis ? [] : [...paths, 'settle']) {
    const response = await fetch(`${broker.http}/api/v1/backup/${path}`, { method: 'POST' });
    if (!response.ok) throw new Error(`${path} failed: ${await response.text()}`);
  }
  await system.settle(broker);
  await system.stop();
  writeFileSync(join(folder, CLOCK_FILE), String(nowMs()));
}
