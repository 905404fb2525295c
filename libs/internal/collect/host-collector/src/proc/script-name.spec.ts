import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { nameProgram } from './script-name.ts';

type Namer = typeof nameProgram;

function nameWords(words: readonly string[], namer: Namer = nameProgram): string {
  return namer(basename(words[0] ?? '').slice(0, 15), `${words.join('\0')}\0`);
}

test.each([
  ['python3 invoice_export.py --token x', 'python3 invoice_export.py'],
  ['/srv/venv/bin/python3.12 -uB -W ignore -Xdev /srv/shop/manage.py run', 'python3.12 shop/manage.py'],
  ['/usr/bin/python3 /usr/local/bin/gunicorn shop.wsgi', 'python3 gunicorn'],
  ['python -um http.server 8000', 'python -m http.server'],
  ['python -mcelery worker', 'python -m celery'],
  ['python3 导出.py', 'python3 导出.py'],
  ['python3 /dev/shm/job.py', 'python3 job.py'],
  ['python3 -c pass job.py', 'python3'],
  ['python3 - job.py', 'python3'],
  ['python3 /dev/fd/63', 'python3'],
  [
    'node --max-old-space-size=512 -r ./otel.js --enable-source-maps /srv/shop/dist/main.js',
    'node shop/main.js',
  ],
  ['nodejs /usr/bin/pm2 start', 'nodejs pm2'],
  ['node --an-option-of-tomorrow value.js job.js', 'node'],
  ['ruby3.1 -w -I lib --yjit bin/rails server', 'ruby3.1 rails'],
  ['perl -wT -Mstrict /usr/sbin/munin-node', 'perl munin-node'],
  ['php8.2 -d memory_limit=1G -f artisan queue:work', 'php8.2 artisan'],
  ['java -Xmx1g -Dpassword=x -jar /opt/shop/billing-1.2.jar', 'java billing-1.2.jar'],
  ['java -cp a.jar:b.jar --add-opens a/b=c kafka.Kafka x.properties', 'java kafka.Kafka'],
  ['java -p mods -m shop/org.shop.Main', 'java -m org.shop.Main'],
  ['java @arguments x', 'java'],
  ['/bin/bash -euo pipefail ./backup.sh', 'bash backup.sh'],
  ['/bin/sh - /etc/rc.local', 'sh rc.local'],
  ['sh -ec backup.sh', 'sh'],
  ['deno run -A --allow-net=example.org sync.ts', 'deno sync.ts'],
  ['bun --smol run sync.ts', 'bun sync.ts'],
  ['dotnet /app/Shop.dll', 'dotnet Shop.dll'],
  ['/usr/sbin/mysqld --password x', 'mysqld'],
  ['/usr/lib/systemd/systemd-timesyncd', 'systemd-timesyncd'],
  [`python3 ${'a'.repeat(200)}.py`, `python3 ${'a'.repeat(56)}`],
])('%j is named %j', (line, name) => {
  expect(nameWords(line.split(' '))).toBe(name);
});

test.each([
  ['a title', 'npm exec hunter', 'npm exec hunter2\0\0\0', 'npm'],
  ['a title that keeps the name', 'postgres', 'postgres: shop hunter2 idle\0', 'postgres'],
  ['a script that is started directly', 'backup.sh', '/bin/sh\0/etc/cron.daily/backup.sh\0', 'sh backup.sh'],
  ['a name with a space', 'Web Content', '/usr/lib/firefox/firefox\0-contentproc\0', 'Web Content'],
  ['the name of a thread', 'MainThread', '/opt/editor\0--token\0x\0', 'editor'],
  ['a truncated command line', 'python3', 'python3\0/srv/cut-o', 'python3'],
])('a process with %s is named', (_, processName, commandLine, name) => {
  expect(nameProgram(processName, commandLine)).toBe(name);
});

/**
 * The grammar of each interpreter, from its manual. `$` is a secret. `options` precede the script, `scripts`
 * contain the name `job`, and `inline` runs code that is not in a local file.
 */
const GRAMMARS = Object.entries({
  python3: {
    options: '-u|-BE|-W $|-W$|-uX $|-X$|--check-hash-based-pycs $',
    scripts: 'job.py|/srv/job|-m job|-umjob',
    inline: '-c $|-c$|-uc $|-Bc$|-',
  },
  node: {
    options: '--title $|--title=$|-r $|--import $|--env-file $|--inspect=$|--inspect|--no-warnings|-C $',
    scripts: 'job.js|./job',
    inline:
      '-e $|-p $|-pe $|--eval $|--eval=$|--print $|-|--run $|--run=$|--allow-fs-read $ -e $|--tls-keylog $ -',
  },
  ruby: {
    options: '-w|-I $|-I$|-r $|-r$|-C $|-E $',
    scripts: 'job.rb|-S job',
    inline: '-e $|-e$|-ne $|-we$|-W0e $|-',
  },
  perl: {
    options: '-w|-I $|-I$|-M$|-i.bak|-n',
    scripts: 'job.pl',
    inline: '-e $|-E $|-e$|-ne $|-lane $|-pi -e $|-0777ne $|-Ce $|-',
  },
  php: {
    options: '-d $|-d$|-c $|-n',
    scripts: 'job.php|-f job.php',
    inline: '-r $|-r$|-R $|-B $|-S $|--|-a',
  },
  java: {
    options: '-Dkey=$|-cp $|--class-path $|-javaagent:$|--add-opens $|-XX:OnError=$|-ea|-p $',
    scripts: '-jar job.jar|org.job.Main|-m job|--module=job',
    inline: '@$|--describe-module $|-d $',
  },
  bash: {
    options: '-e|-x|-o $|-euo $|--rcfile $|--norc',
    scripts: 'job.sh',
    inline: '-c $|-ec $|-lc $|-ce $|-co $ $|-s|-s --|-es|/dev/stdin|/proc/self/fd/3',
  },
  deno: {
    options: '-q|--config $|--log-level=$',
    scripts: 'run job.ts|run --allow-env=$ --cert $ job.ts',
    inline: 'eval $|run https://user:$@example.org/a.ts|run npm:$|task $|run -',
  },
  bun: {
    options: '--smol|-d $|--define $|--env-file=$',
    scripts: 'job.ts|run job.ts',
    inline: '-e $|--eval=$|-p $|x $|exec $|run -',
  },
});
const SECRET = 'hunter2';
const SECRET_SHAPES = [
  '$',
  '$.py',
  '$.js',
  '$.ts',
  '/run/$/main.js',
  'a.$',
  'k=$',
  'https://u:$@h/a.js',
  'a $',
];
const ARGUMENTS = ['$', '--password $', '--token=$', '-m $', '-jar $', '-f $', 'run $', '-- $'];

/** Returns the first violation among the command lines of a seed. */
function fuzz(namer: Namer, seed: number): string | undefined {
  const random = new SeededRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)] as T;
  const pickSome = (items: readonly string[]): string[] =>
    Array.from({ length: randomBelow(random, 4) }, () => pick(items));
  for (let i = 0; i < caseCount(40_000); i++) {
    const [executable, { options, scripts, inline }] = pick(GRAMMARS);
    const hasScript = random.next() < 0.5;
    const program = pick((hasScript ? scripts : inline).split('|'));
    const words = [executable, ...pickSome(options.split('|')), program, ...pickSome(ARGUMENTS)]
      .flatMap((phrase) => phrase.split(' '))
      .map((word) => word.replace('$', pick(SECRET_SHAPES).replace('$', SECRET)));
    const name = nameWords(words, namer);
    if (name.includes(SECRET)) return `leak in ${name}: ${words.join(' ')}`;
    if (name.includes('job') !== hasScript) return `wrong name ${name}: ${words.join(' ')}`;
  }
  return undefined;
}

test.each([1, 2])('no secret enters a name, and every script does (seed %i)', (seed) => {
  expect(fuzz(nameProgram, seed)).toBeUndefined();
});

test.each([
  ['ignores -c', /\0-c\0/],
  ['takes --title for a flag', /\0--title\0/],
  ['overlooks a script on the standard input', /\0-\0/],
])('the fuzzer finds a parser that %s', (_, overlooked) => {
  const planted: Namer = (name, commandLine) => nameProgram(name, commandLine.replace(overlooked, '\0'));
  expect(fuzz(planted, 1)).toMatch(/^leak/);
});
