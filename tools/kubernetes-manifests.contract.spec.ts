// @module-tag helm
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MANIFESTS, renderManifests } from './kubernetes-manifests.ts';

test("the committed manifests are the chart's output", () => {
  const names = readdirSync(MANIFESTS);
  const committed = new Map(names.map((name) => [name, readFileSync(join(MANIFESTS, name), 'utf8')]));
  expect(committed, 'run node tools/kubernetes-manifests.ts').toEqual(renderManifests('helm'));
});
