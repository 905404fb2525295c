/** The launcher scrapes `targets.yml` in its data folder, unless a user's job reads that file. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePortBase } from '../launcher.ts';
import { createFolder, POLL, Program, startExporter } from '../program.suite.ts';

/** Starts the launcher with three exporters in `targets.yml`, and a job that keeps the first of them. */
async function launch(pattern: string) {
  const folder = createFolder();
  const exporters = await Promise.all([1, 2, 3].map(() => startExporter('jobs 5\n')));
  const groups = exporters.map(({ address }, i) => ({ targets: [address], labels: { rank: String(i) } }));
  mkdirSync(join(folder, 'data'));
  writeFileSync(join(folder, 'data/targets.yml'), JSON.stringify(groups));
  symlinkSync('data', join(folder, 'link'));
  const job = {
    job_name: 'own',
    scrape_interval: '1s',
    file_sd_configs: [{ files: [pattern] }],
    relabel_configs: [{ source_labels: ['rank'], regex: '0', action: 'keep' }],
  };
  writeFileSync(join(folder, 'prometheus.yml'), JSON.stringify({ scrape_configs: [job] }));
  const flags = ['--single', '--data=data', '--prometheus-config=prometheus.yml', '--json'];
  flags.push(`--port-base=${await freePortBase()}`);
  const launcher = Program.start('cli', ['start', ...flags], folder, {
    RINGWATCH_SCRAPE_INTERVAL_MS: '1000',
  });
  const [line] = await launcher.waitFor(/^\{.*\}$/m);
  const { gateway } = JSON.parse(line) as { gateway: { url: string } };
  const query = async (expression: string): Promise<number> => {
    const response = await fetch(
      `${gateway.url}/prometheus/api/v1/query?query=${encodeURIComponent(expression)}`,
    );
    const { data } = (await response.json()) as { data?: { result: { value: [number, string] }[] } };
    return Number(data?.result[0]?.value[1] ?? 0);
  };
  return { query };
}

test.each(['data/targets.yml', 'link/t*.yml'])(
  'only the job that reads %s scrapes its targets',
  async (pattern) => {
    const { query } = await launch(pattern);
    // A second reader with the same interval would have scraped by then.
    await expect.poll(() => query('count_over_time(jobs{job="own"}[5m])'), POLL).toBeGreaterThan(3);
    // A scrape that exceeds its timeout of 1 s ends the series, so an instant query could be empty.
    expect(await query('sum(max_over_time(jobs[5m]))')).toBe(5);
  },
);

test('the launcher scrapes a targets.yml that no job reads', async () => {
  const { query } = await launch('other.yml');
  await expect.poll(() => query('sum(jobs)'), POLL).toBe(15);
});
