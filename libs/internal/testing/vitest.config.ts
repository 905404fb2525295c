import { vitestConfig } from '../../../vitest.shared.ts';

// Contract specs mostly wait for their servers, so two workers fit.
export default vitestConfig({ maxWorkers: 2 });
