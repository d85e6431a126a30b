/* Ends the jobs of a keeper that has died outside systemd, where no unit does that.
 *
 * Only a job's first process dies with the keeper. If the agent is gone too, the others would run on beside the job's
 * next attempt. So such a keeper is the child of a subreaper, which inherits those processes and kills them:
 *
 *     job-reaper reap KEEPER_PID -> witan-keeper -> jobs
 *
 * The reaper is witan-image. It has neither the agent's name nor its program, so that it outlives `pkill -9 witan` and
 * `kill -9 $(pidof witan)`. It keeps the keeper's listener open until it has sent its signals, so the agent starts
 * no other keeper, and reports no loss, before that. */
#pragma once

#define REAPER_NAME "job-reaper"
#define REAPER_MODE "reap"
