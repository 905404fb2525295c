/**
 * Checks the project's custom lint rules, prints the findings, and exits with 1 if there are any.
 *
 * usage: node tools/tidy/main.ts [RULE ...]; default all rules.
 */
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { RULES } from './rules.ts';
import { Workspace } from './workspace.ts';

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const workspace = Workspace.ofCheckout(root);
const wanted = process.argv.slice(2);
const findings = RULES.flatMap((rule) => [...rule(workspace)]).filter(
  ({ rule }) => wanted.length === 0 || wanted.includes(rule),
);
for (const { rule, path, line, message } of findings) console.error(`${path}:${line}: ${rule}: ${message}`);
console.log(`tidy: ${workspace.files.size} files, ${findings.length} findings`);
process.exit(findings.length === 0 ? 0 : 1);
