/** The labs that the terminal and the site suggest after a pass of lab 0. `argument` follows `npm run lab`. */
export const AFTER_FIRST_LAB: readonly Readonly<Record<'argument' | 'folder' | 'name' | 'task', string>>[] = [
  { argument: '7', folder: '07-standalone-startup', name: 'A fast write path', task: 'speed up a slow server' },
  { argument: 'capstone', folder: '33-outlook', name: 'Build Zab', task: 'replicate a write in about 60 lines' },
  { argument: '1', folder: '01-data-model', name: 'The data tree', task: "follow the book's order" },
];
