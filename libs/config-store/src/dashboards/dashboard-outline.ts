import { z } from 'zod';

/** The fields of a dashboard that a listing needs. A writer's `checkDashboard` validates the whole format. */
export const dashboardOutline = z
  .looseObject({
    title: z.string().describe('The name in the list of dashboards'),
    tags: z.array(z.string()).optional().describe('Keywords in the list of dashboards'),
    rows: z.array(z.unknown()).describe('The rows of panels'),
  })
  .meta({ examples: [{ title: 'Web servers', tags: ['web'], rows: [{ panels: [] }] }] });
