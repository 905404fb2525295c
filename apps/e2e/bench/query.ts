/** The benchmark `query` measures latency on reports, and `query cpu` measures CPU on imported series. */
await(process.argv[2] === 'cpu' ? import('./query-cpu.ts') : import('./query-latency.ts'));
