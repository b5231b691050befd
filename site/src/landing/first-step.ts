/** The first step of the landing page's story, for the server to render. A test keeps it equal to the run's. */
import type { Card, Link, StoryStep } from '@simulator/player/story/story.js';

export const SCENARIO: string = 'steady-writes';
export const SEED: number = 7;

const server = (name: string, state: Card['state'], status: string): Card => ({
  name,
  label: name,
  kind: 'server',
  state,
  status,
  heading: 'log',
  rows: [
    { key: '4294967298', text: 'batch=7', note: 'committed', tone: 'good' },
    { key: '4294967299', text: 'batch=8', note: 'committed', tone: 'good' },
  ],
});

const link = (from: string, to: string, state: Link['state'] = 'connected'): Link => ({ from, to, state });

export const FIRST_STEP: StoryStep = {
  kind: 'question',
  what: 'What happens when the leader dies?',
  why: 'Three servers keep copies of the same data, and one of them leads. The client w1 writes once a second.',
  scene: {
    cards: [
      server('zoo1', 'normal', 'follows zoo3'),
      server('zoo2', 'normal', 'follows zoo3'),
      server('zoo3', 'leader', 'leader, epoch 1'),
      { name: 'w1', label: 'w1', kind: 'client', state: 'normal', status: 'client', heading: '', rows: [] },
    ],
    links: [
      link('zoo1', 'zoo2'),
      link('zoo1', 'zoo3'),
      link('zoo2', 'zoo3'),
      link('w1', 'zoo1', 'idle'),
      link('w1', 'zoo2'),
      link('w1', 'zoo3', 'idle'),
    ],
  },
  arrows: [],
  focus: [],
  frame: 18,
  entryIndex: -1,
};
