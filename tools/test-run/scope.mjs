// Selects the projects that a run tests. Paths are relative to the workspace, which is the working directory.
import { execFileSync } from 'node:child_process';
import { basename } from 'node:path';
import { affectedSubjects, e2eSubjects } from '../e2e-subjects.mjs';
import { listProjects } from '../services/projects.mjs';

/** Returns all projects, or the projects that differ from the commit `base` and their dependents. */
export function selectScope(base) {
  const folders = listProjectFolders();
  if (base === undefined) return { nxScope: ['run-many'], folders, e2eFolders: ['src'] };
  // With targets, Nx follows their inputs. Without them, it selects all dependents of a changed project.
  const selection = ['--affected', `--base=${base}`, '-t', 'lint', 'typecheck', 'test', 'contract'];
  const affected = JSON.parse(read('nx', 'show', 'projects', ...selection, '--json'));
  const changed =
    read('git', 'diff', '--name-only', base) + read('git', 'ls-files', '-o', '--exclude-standard');
  return {
    nxScope: ['affected', `--base=${base}`],
    folders: folders.filter((folder) => affected.includes(basename(folder))),
    e2eFolders: affectedSubjects(affected, changed.split('\n')).map((subject) => `src/${subject}`),
  };
}

/** A subject is a project or a subject of the system tests. Some names, such as `query`, are both. */
export function listSubjects() {
  const projects = listProjectFolders().map((folder) => basename(folder));
  return [...new Set([...projects, ...e2eSubjects().keys()])].toSorted((a, b) => a.localeCompare(b));
}

export function selectSubjects(subjects) {
  const folders = listProjectFolders().filter((folder) => subjects.includes(basename(folder)));
  const projects = folders.map((folder) => basename(folder));
  return {
    subjects,
    nxScope: ['run-many', `--projects=${projects.join(',')}`],
    folders,
    e2eFolders: subjects.filter((name) => e2eSubjects().has(name)).map((name) => `src/${name}`),
  };
}

function listProjectFolders() {
  return [...listProjects('.'), 'tools'];
}

function read(program, ...args) {
  return execFileSync(program, args, { encoding: 'utf8' });
}
