package disk

import (
	"encoding/binary"
	"os"
	"syscall"
)

// badSectorAt is the offset of the bad sector's inode and offset in the control file.
const badSectorAt = 16

// FlipBit inverts one bit of a file in place, so that all of the file's links and descriptors see it.
func FlipBit(file *os.File, offset int64, bit int) error {
	var content [1]byte
	if _, err := file.ReadAt(content[:], offset); err != nil {
		return err
	}
	content[0] ^= 1 << bit
	_, err := file.WriteAt(content[:], offset)
	return err
}

// BreakSector makes the sector that holds a byte of a file unreadable for the node, under any of the file's
// names. Heal does not end that, but the next call does, because a disk has at most one bad sector.
func (d *Disk) BreakSector(file os.FileInfo, offset int64) error {
	var numbers [16]byte
	binary.NativeEndian.PutUint64(numbers[:8], file.Sys().(*syscall.Stat_t).Ino)
	binary.NativeEndian.PutUint64(numbers[8:], uint64(offset))
	_, err := d.file.WriteAt(numbers[:], badSectorAt)
	return err
}
