package ring

// OwnerEnded reports whether the file's owner has ended its run or has died. Unlike the negation of InUse, it is also
// true while another process holds the file to deliver it.
func (f FileStatus) OwnerEnded() bool {
	if f.Stats.Sealed || !f.InUse() {
		return true
	}
	return f.Info.Machine.IsThis() && !processExists(f.Info.PID)
}
