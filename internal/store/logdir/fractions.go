package logdir

// Retention's thresholds are fractions of the user's limit. Each constant is a divisor, so 25 stands for a twenty-fifth.
//
// They are chosen so that under Keep the files usually exceed a size or an age by at most a tenth.

// The tenth of a size is shared by highWaterDivisor and headroomDivisor.
const (
	// highWaterDivisor gives the excess at which the writer acts. Acting at the limit itself would take a pass after each commit.
	highWaterDivisor = 25
	// headroomDivisor gives the room above that for one commit and one unfinished archive. If they need more, the difference
	// is reserved below the limit.
	headroomDivisor = 20
	// CommitDivisor gives the largest commit that a caller should make under Keep.Size. Retention acts only between commits,
	// so a commit must be well within the headroom.
	CommitDivisor = 64
)

// The tenth of an age is shared by fileSpanDivisor and sweepDivisor.
const (
	// fileSpanDivisor gives the period that one file covers. A file expires with its last record, so its first is that much overdue.
	fileSpanDivisor = 20
	// sweepDivisor gives the longest time for which an expired file waits for the next sweep.
	sweepDivisor = 40
)

// What a size limit leaves of the log.
const (
	// minLeftDivisor gives what a deletion must leave, so that a limit does not empty a log that has one large file.
	minLeftDivisor = 2
	// maxReserveDivisor bounds the reserve below the limit. After one huge commit, the target must stay well above what a
	// deletion must leave.
	maxReserveDivisor = 4
)

// The sizes of the active files under Keep.Size. Retention can neither compress nor delete those.
const (
	// fileSizeDivisor gives the size at which a file is rotated. Smaller files would cost CPU time twice: there are more
	// passes, and each lists more files. Larger ones would take too many records with them.
	fileSizeDivisor = 10
	// maxActiveDivisor gives what the active files may take together, once for the fixed paths and once for the templates.
	maxActiveDivisor = 4
	// activeLeftDivisor gives what stays active once the templates' files have reached that, so that the next pass does not rotate again.
	activeLeftDivisor = 2 * maxActiveDivisor
)

// How much is committed between two passes under Keep.Size.
const (
	// minCreditDivisor keeps a log that cannot shrink from causing a pass, which lists all files, after each small commit.
	minCreditDivisor = 64
	// maxCreditDivisor brings passes while the log is far below its limit too, because only a pass rotates the templates' active files.
	maxCreditDivisor = 8
)
