// The rules by which the activity chart is arranged, on seeded random input. It needs no browser.
import assert from 'node:assert/strict';
import {
  COLOURS, ROWS_MAX, assignColours, groupTracks, makeTracks, occupancy, packLanes, thicknessOf,
} from '../../net/http/assets/lib/activity.js';
import { indexOutages } from '../../net/http/assets/lib/outages.js';

let seed = 1;
function random(limit) {
  seed = seed * 48_271 % 2_147_483_647;
  return seed % limit;
}

function randomSpans() {
  return Array.from({ length: random(60) }, () => {
    const start = random(1200) - 100;
    return { start, end: start + 1 + random(200), source: { state: 'ended', owner: `user${random(12)}` } };
  });
}

function lanesAreFewestWithoutOverlap(spans) {
  const lanes = packLanes(spans, 1, 0);
  const depthAt = (time) => spans.filter(({ start, end }) => start <= time && time < end).length;
  assert.equal(lanes.flat().length, spans.length);
  assert.equal(lanes.length, Math.max(0, ...spans.map(({ start }) => depthAt(start))));
  for (const lane of lanes) assert.ok(lane.slice(1).every((span, before) => lane[before].end <= span.start));
}

function thickSpansShareNoLane(spans) {
  const slots = 1 + random(100);
  const sized = spans.map((span) => ({ ...span, source: { ...span.source, worker_percent: random(101) } }));
  const lanes = packLanes(sized, slots, 0);
  const boxes = lanes.flatMap((lane, top) =>
    lane.map((span) => ({ ...span, top, bottom: top + thicknessOf(span, slots) })));
  const overlap = (a, b) => a.start < b.end && b.start < a.end && a.top < b.bottom && b.top < a.bottom;
  assert.equal(boxes.length, spans.length);
  assert.ok(boxes.every((a) => a.bottom <= lanes.length && boxes.every((b) => a === b || !overlap(a, b))));
}

function occupancyIsTheAverageInEachPart(spans) {
  for (const [part, value] of occupancy(spans, { start: 0, end: 1000 }, 10).entries()) {
    const within = ({ start, end }) => Math.max(0, Math.min(end, 100 * part + 100) - Math.max(start, 100 * part));
    assert.ok(Math.abs(value - spans.reduce((sum, span) => sum + within(span), 0) / 100) < 1e-9);
  }
}

function ownersKeepDistinctColours(colours, spans) {
  const before = new Map(colours);
  assignColours(colours, spans);
  const own = [...colours.values()].filter((colour) => colour < COLOURS);
  assert.deepEqual(new Set(colours.keys()), new Set(spans.map(({ source }) => source.owner)));
  assert.equal(new Set(own).size, Math.min(COLOURS, colours.size));
  assert.equal(new Set(own).size, own.length);
  for (const [owner, colour] of before) {
    if (colours.has(owner) && colour < COLOURS) assert.equal(colours.get(owner), colour);
  }
}

function groupsCoverAllWorkersInFewRows(count) {
  const tracks = Array.from({ length: count }, (_, index) => index);
  const groups = groupTracks(tracks);
  assert.deepEqual(groups.flat(), tracks);
  assert.ok(count > ROWS_MAX ? groups.length > 1 && groups.length <= ROWS_MAX : groups.length === count);
}

function reservationGetsNoLaneBeyondTheSlots() {
  const running = { start: 0, end: Infinity, source: { state: 'running' } };
  const reserved = { start: 20, end: 30, source: { state: 'reserved' } };
  assert.deepEqual(packLanes([reserved, running], 1, 10), [[running, reserved]]);
  assert.deepEqual(packLanes([reserved, running], 2, 10), [[running], [reserved]]);
  const limited = { start: 0, end: 60_000, source: { state: 'running' } };
  const next = { start: 59_000, end: 70_000, source: { state: 'reserved' } };
  assert.deepEqual(packLanes([next, limited, running], 2, 10), [[limited, next], [running]]);
  assert.deepEqual(packLanes([reserved, limited, running], 2, 10), [[limited], [running, reserved]]);
}

function attemptThatIsListedTwiceIsDrawnAsEnded() {
  const row = { job_id: 'j', worker_id: 'gone', attempt: 1, step: 1, start_at: '2030-01-01T00:00:00Z' };
  const [track] = makeTracks([], [{ ...row, state: 'running' }, { ...row, state: 'ended' }], () => []);
  assert.deepEqual(track.spans.map(({ source }) => source.state), ['ended']);
  assert.ok(track.removed);
}

function drainThatARebootEndedDoesNotReachTheNextEnable() {
  const record = (time, action) => ({ time: new Date(time).toJSON(), action, detail: 'w1 id reason=a b' });
  const audit = [record(4000, 'enable'), record(3000, 'drain'), record(2000, 'reboot'), record(1000, 'drain')];
  const outagesOf = indexOutages({ audit, drains: [], events: [], windows: [] }, 5000);
  assert.deepEqual(outagesOf({ id: 'id', name: 'w1', state: 'connected' }),
    [{ kind: 'drained', title: 'Drained', reason: 'a b', start: 3000, end: 4000 }]);
}

const colours = new Map();
for (let round = 0; round < 300; round++) {
  const spans = randomSpans();
  lanesAreFewestWithoutOverlap(spans);
  thickSpansShareNoLane(spans);
  occupancyIsTheAverageInEachPart(spans);
  ownersKeepDistinctColours(colours, spans);
  groupsCoverAllWorkersInFewRows(round < 70 ? round : random(5000));
}
reservationGetsNoLaneBeyondTheSlots();
attemptThatIsListedTwiceIsDrawnAsEnded();
drainThatARebootEndedDoesNotReachTheNextEnable();
console.log('ok dashboard: the rules of the activity chart');
