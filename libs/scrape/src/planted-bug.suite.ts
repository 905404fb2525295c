/** Loads a module of this package with a bug planted in its source, to show that a test finds the bug. */
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { compileFunction } from 'node:vm';

export type PlantedBug = readonly [title: string, correct: string, wrong: string];

/** @param imports the values of the names that the module imports. */
export function loadWithBug(file: string, [, correct, wrong]: PlantedBug, imports: object): unknown {
  const source = readFileSync(new URL(file, import.meta.url), 'utf8');
  if (!source.includes(correct)) throw new Error(`${file} no longer contains ${correct}`);
  const code = stripTypeScriptTypes(
    source.replace(correct, () => wrong),
    { mode: 'transform' },
  ).replaceAll(/^import [^;]*;/gm, '');
  const names = Array.from(code.matchAll(/^export (?:function\*?|class) (\w+)/gm), ([, name]) => name);
  const body = `${code.replaceAll(/^export /gm, '')}\nreturn { ${names.join()} };`;
  return compileFunction(body, Object.keys(imports))(...Object.values(imports));
}
