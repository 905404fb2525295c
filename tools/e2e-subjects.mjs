// The subjects of the system tests. Each is a folder of apps/e2e/src with specs, and a target `e2e-SUBJECT`.
import { readdirSync } from 'node:fs';
import { APPS } from './launch/bundles.mjs';

/** A change below these paths can affect every subject. */
const SHARED = ['apps/e2e/', 'docker/', 'libs/internal/testing/', 'monitoring/', 'package.json', 'tools/'];

/** These subjects run the examples of the manual. */
const MANUAL_SUBJECTS = new Set(['defaults', 'manual']);
/** These subjects run the examples of the projects' READMEs. */
const README_SUBJECTS = new Set(['install', 'query']);

/** The projects of the subjects that do not run all apps. */
const NARROW_SUBJECTS = new Map([
  ['durability', ['broker']],
  ['ingest', ['broker']],
  ['query', ['broker', 'cli', 'visualization-gateway']],
  ['raft', ['raft-node']],
]);

/** The projects that each subject runs, by the subject's name. */
export function e2eSubjects() {
  const sources = new URL('../apps/e2e/src', import.meta.url);
  const files = readdirSync(sources, { recursive: true, encoding: 'utf8' }).toSorted();
  const subjects = files.filter((file) => file.endsWith('.e2e.spec.ts')).map((file) => file.split('/')[0]);
  return new Map(subjects.map((name) => [name, NARROW_SUBJECTS.get(name) ?? APPS]));
}

export function affectedSubjects(affectedProjects, changedFiles) {
  const isShared = changedFiles.some((file) => SHARED.some((path) => file.startsWith(path)));
  const isManual = changedFiles.some((file) => file.endsWith('.md'));
  const isReadme = changedFiles.some((file) => /^(apps|libs)\/.*README\.md$/.test(file));
  return [...e2eSubjects()]
    .filter(
      ([name, projects]) =>
        isShared ||
        (isManual && MANUAL_SUBJECTS.has(name)) ||
        (isReadme && README_SUBJECTS.has(name)) ||
        projects.some((project) => affectedProjects.includes(project)),
    )
    .map(([name]) => name);
}
