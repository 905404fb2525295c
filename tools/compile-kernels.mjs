// Compiles libs/internal/model/top-k/cpp to WebAssembly and writes the generated module. `--print` only
// prints it.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureWasmCompiler } from './services/index.mjs';

const COMPILE = [
  '--target=wasm32 -std=c++17 -O3 -Wall -Wextra -Werror',
  '-msimd128 -mbulk-memory -mnontrapping-fptoint -msign-ext',
  // Fused multiply-adds would round differently than JavaScript.
  '-ffp-contract=off -ffreestanding -fno-exceptions -fno-rtti -fvisibility=hidden',
].flatMap((flags) => flags.split(' '));
const LINK = ['--no-entry', '--export-dynamic', '--export=__heap_base', '--strip-all'];

const tools = await ensureWasmCompiler();
if (tools.reason !== undefined) throw new Error(tools.reason);
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-top-k-'));
try {
  const [object, module] = [join(folder, 'kernel.o'), join(folder, 'kernel.wasm')];
  const options = { cwd: new URL('../libs/internal/model/top-k/cpp', import.meta.url), stdio: 'inherit' };
  execFileSync(tools.compiler, [...COMPILE, '-c', 'kernel.cc', '-o', object], options);
  execFileSync(tools.linker, [...LINK, object, '-o', module], options);
  const lines = readFileSync(module, 'base64').match(/.{1,100}/g);
  const source = [
    '// Generated from cpp/kernel.cc by tools/compile-kernels.mjs. Do not edit.',
    '/** The WebAssembly module, in base64. */',
    `export const KERNEL_MODULE: string = \`\n${lines.join('\n')}\n\`;\n`,
  ].join('\n');
  if (process.argv.includes('--print')) process.stdout.write(source);
  else
    writeFileSync(new URL('../libs/internal/model/top-k/src/gen/kernel-module.ts', import.meta.url), source);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
