/** Returns the sum of all series of each metric on the page `/metrics` of a process. */
export async function scrape(url: string, ...names: readonly string[]): Promise<number[]> {
  const page = await (await fetch(`${url}/metrics`)).text();
  return names.map((name) => {
    const lines = [...page.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'gm'))];
    return lines.reduce((sum, [, value]) => sum + Number(value), 0);
  });
}
